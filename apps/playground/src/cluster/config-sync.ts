/**
 * Keeps each node's settings (speed, links, disk, clock) in step with the playground's. A call sends
 * the settings as they are at that moment. Calls to one node don't overlap: all who ask during a call
 * share the next one.
 */
export interface ConfigSyncOptions<Link> {
  /** The connection to a running node; undefined: it can't be reached now, and need not be. */
  readonly linkTo: (nodeId: number) => Link | undefined;
  /** Sends one node the settings that hold now. */
  readonly send: (nodeId: number, link: Link) => Promise<void>;
}

/** How long until a node that did not answer is sent its settings again; until it answers or ends. */
const AGAIN_MS = 500;

/** Resolves once the node has settings no older than the call, or is not running. */
export function createConfigSync<Link>(
  options: ConfigSyncOptions<Link>,
): (nodeId: number) => Promise<void> {
  const { linkTo, send } = options;
  /** The call under way, and the one after it, shared by all who ask meanwhile. */
  const pending = new Map<number, { current: Promise<void>; next?: Promise<void> }>();

  function sync(nodeId: number): Promise<void> {
    const running = pending.get(nodeId);
    if (running !== undefined) {
      const again = () => sync(nodeId);
      running.next ??= running.current.then(again, again);
      return running.next;
    }
    const current = sendNow(nodeId).finally(() => pending.delete(nodeId));
    pending.set(nodeId, { current });
    return current;
  }

  async function sendNow(nodeId: number): Promise<void> {
    const link = linkTo(nodeId);
    if (link === undefined) return;
    try {
      await send(nodeId, link);
    } catch (error) {
      if (linkTo(nodeId) === link) {
        setTimeout(() => void sync(nodeId).catch(() => {}), AGAIN_MS).unref();
      }
      throw error;
    }
  }

  return sync;
}
