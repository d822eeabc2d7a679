/**
 * Synchronizes each node's settings (speed, links, disk, clock) with the playground's. Each RPC
 * sends the latest settings. At most one RPC per node is in flight, and requests made meanwhile are
 * coalesced into the next one.
 */

export interface ConfigSyncOptions<Link> {
  /**
   * Returns the connection to a node. Returns undefined if the node is not running, in which case
   * no settings are sent to it.
   */
  readonly linkTo: (nodeId: number) => Link | undefined;
  /** Sends the current settings to one node. */
  readonly send: (nodeId: number, link: Link) => Promise<void>;
}

/** The retry interval after a failed send. Retries continue until the node responds or stops. */
const RETRY_MS = 500;

/**
 * Returns a function that sends the current settings to a node. Its promise resolves once the node
 * has these or newer settings, or is not running.
 */
export function createConfigSync<Link>(
  options: ConfigSyncOptions<Link>,
): (nodeId: number) => Promise<void> {
  const { linkTo, send } = options;
  /** For each node, the RPC in flight and the next one, which all waiting callers share. */
  const pending = new Map<number, { current: Promise<void>; next?: Promise<void> }>();

  function sync(nodeId: number): Promise<void> {
    const running = pending.get(nodeId);
    if (running !== undefined) {
      const syncAgain = () => sync(nodeId);
      running.next ??= running.current.then(syncAgain, syncAgain);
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
        setTimeout(() => void sync(nodeId).catch(() => {}), RETRY_MS).unref();
      }
      throw error;
    }
  }

  return sync;
}
