/** Large logs that replace the ring, and therefore carry the nodes' buttons and pending messages. */
import { formatPendingEvent } from "@raftarium/narration";
import type { ClusterView } from "@raftarium/observer";
import { Glyph } from "../stage/glyphs.tsx";
import MessagePopover from "../stage/message-popover.tsx";
import { NodeControls } from "../stage/node-controls.tsx";
import { usePopup } from "../stage/use-popup.ts";
import { LargeLog, type LargeLogProps } from "./large-log.tsx";

interface LogStageProps extends Omit<LargeLogProps, "nodes" | "renderControls"> {
  readonly view: ClusterView;
}

export function LogStage({ view, ...log }: LogStageProps) {
  const popup = usePopup();
  const pending = [...view.messages.values()].filter(({ held }) => held);
  return (
    <>
      <LargeLog
        {...log}
        nodes={view.nodes}
        renderControls={(nodeId) => <NodeControls nodeId={nodeId} popup={popup} />}
      />
      <div className="in-flight scrolls" role="group" aria-label="Messages in flight">
        {pending.length === 0 ? null : "In flight:"}
        {pending.map((flight) => {
          const { key, source, target, message } = flight;
          const name = formatPendingEvent({ kind: "message", flight, leftUs: null });
          const open = (button: HTMLElement) =>
            popup.show(
              <MessagePopover
                flight={flight}
                anchor={button.getBoundingClientRect()}
                onClose={popup.close}
              />,
              button,
            );
          return (
            <button
              key={key}
              type="button"
              title={name}
              aria-label={name}
              onClick={(event) => open(event.currentTarget)}
            >
              <Glyph kind={message.kind} reply={message.reply} entries={message.entryCount} />
              {source} → {target}
            </button>
          );
        })}
      </div>
      {popup.open?.menu}
    </>
  );
}
