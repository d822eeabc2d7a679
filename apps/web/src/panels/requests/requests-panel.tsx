/** The panel that lists the requests of all clients, with their paths and outcomes. */
import { Panel } from "../../ui/panel.tsx";
import { SeekableEventLine } from "../moment-line.tsx";
import { ListSwitch } from "../what-happened/list-switch.tsx";
import { requestLines } from "./request-lines.ts";
import { useThrottledView } from "../../state/hooks.ts";

export default function RequestsPanel() {
  const { view } = useThrottledView();
  const lines = requestLines(view);
  const { omittedRequestCount: omitted } = view;
  const back = <ListSwitch to="events">All events</ListSwitch>;
  return (
    <Panel name="requests" className="feed" title="Requests" headerExtra={back}>
      {lines.length === 0 ? (
        <p className="empty">No client has sent a request yet.</p>
      ) : (
        <ol className="scrolls" aria-labelledby="requests-title" tabIndex={0}>
          {lines.map(({ requestId, atUs, description, path, state, isPending }) => (
            <SeekableEventLine
              key={requestId}
              atUs={atUs}
              className={isPending ? "" : "past-request"}
            >
              <b>{description}</b> <span className="muted">{path}</span>
              <span className="request-state">{state}</span>
            </SeekableEventLine>
          ))}
          {omitted === 0 ? null : <li className="muted">{omitted} more were only counted.</li>}
        </ol>
      )}
    </Panel>
  );
}
