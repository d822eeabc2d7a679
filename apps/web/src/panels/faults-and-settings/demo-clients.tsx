/**
 * Starts long-lived demo clients, so that users can try client faults without their own program.
 */
import type { ClusterAction, LongLivedClient } from "@raftarium/faults";
import { customMachineOf } from "@raftarium/observer";
import { isJsonEqual, useTimeline } from "../../state/hooks.ts";
import { TextButton } from "../../ui/button.tsx";
import { SettingsGroup, useActions } from "./fields.tsx";

const DEMO_NAME = /^(watcher|worker)-(\d+)$/u;

function actionOf(name: string, does: LongLivedClient["does"], key = ""): ClusterAction {
  return { kind: "client", client: { name, does, key, nodeId: null } };
}

export function DemoClients() {
  const act = useActions();
  const isCustom = useTimeline(({ view }) => customMachineOf(view) !== undefined);
  const demos = useTimeline(
    ({ view: { clients = [] } }) =>
      clients.flatMap(({ id, connections, fault }) => {
        const number = DEMO_NAME.exec(id)?.[2];
        if (number === undefined) return [];
        const hasFault = fault !== undefined;
        // A fault can leave a running client without a connection.
        const isRunning = connections.length > 0 || hasFault;
        return [{ id, number: Number(number), hasFault, isRunning }];
      }),
    isJsonEqual,
  );
  if (isCustom) return null;
  const next = Math.max(0, ...demos.map(({ number }) => number)) + 1;
  const running = demos.filter(({ isRunning }) => isRunning);
  // Clear a client's fault before stopping it, so that it can release its lease and leaves no fault
  // behind.
  const stopActions = running.flatMap(({ id, hasFault }): ClusterAction[] => [
    ...(hasFault ? [{ kind: "client-fault", clientId: id, fault: "restore" } as const] : []),
    actionOf(id, "leave"),
  ]);
  return (
    <SettingsGroup title="Demo clients" categories={[]}>
      <p className="control-line">
        <TextButton
          title="Starts a client that watches the key fruit"
          onClick={() => act([actionOf(`watcher-${next}`, "watch", "fruit")])}
        >
          add a watcher
        </TextButton>
        <TextButton
          title="Starts a client that competes for the lock job"
          onClick={() => act([actionOf(`worker-${next}`, "lock", "job")])}
        >
          add a lock contender
        </TextButton>
        <TextButton aria-disabled={running.length === 0} onClick={() => act(stopActions)}>
          stop them
        </TextButton>
      </p>
    </SettingsGroup>
  );
}
