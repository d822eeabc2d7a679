/** Inline dropdowns for the client's target node, read consistency and retry mode. */
import { leaderOf } from "@raftarium/observer";
import { useTimeline } from "../../state/use.ts";
import type { Choice } from "./use-requests.ts";

/** A dropdown option. The short label is shown inline and the description in the open list. */
type Option = readonly [value: string, word: string, meaning: string];

interface PickProps {
  readonly verb: string;
  /** The accessible name of the dropdown. */
  readonly name: string;
  readonly options: readonly Option[];
  readonly value: string;
  readonly onPick: (value: string) => void;
}

/** An inline dropdown: a transparent native `select` covers the visible label. */
function Pick({ verb, name, options, value, onPick }: PickProps) {
  const [, word, meaning] = options.find(([each]) => each === value) ?? [];
  return (
    <span className="pick" title={meaning}>
      {verb} <b>{word}</b>
      <select aria-label={name} value={value} onChange={({ target }) => onPick(target.value)}>
        {options.map(([each, , means]) => (
          <option key={each} value={each}>
            {means}
          </option>
        ))}
      </select>
    </span>
  );
}

const READS: readonly Option[] = [
  ["latest", "latest", "latest: nothing older than what was acknowledged (linearizable)"],
  ["local", "local", "local: what the asked node has, however old (serializable)"],
];

const WRITES: readonly Option[] = [
  ["sent once", "once", "once: without a response, it is unknown whether it took effect"],
  [
    "exactly once",
    "until done",
    "until done: retried until there is a response, applied exactly once (in a session)",
  ],
];

interface ChoicesProps {
  readonly choice: Choice;
  readonly onChange: (choice: Choice) => void;
}

export function Choices({ choice, onChange }: ChoicesProps) {
  const nodeIds = useTimeline((state) => state.view.nodes.map((node) => node.nodeId).join(" "));
  const leaderId = useTimeline((state) => leaderOf(state.view)?.nodeId ?? null);
  const nodes = (nodeIds.match(/\d+/g) ?? []).map((id): Option => {
    return [id, `node ${id}`, Number(id) === leaderId ? `node ${id}, leader` : `node ${id}`];
  });
  return (
    <p className="picks">
      <Pick
        verb="Ask"
        name="Which node to ask"
        options={[["", "any node", "any node"], ...nodes]}
        value={String(choice.nodeId ?? "")}
        onPick={(id) => onChange({ ...choice, nodeId: id === "" ? null : Number(id) })}
      />
      <Pick
        verb="Read"
        name="How to read"
        options={READS}
        value={choice.serializable ? "local" : "latest"}
        onPick={(value) => onChange({ ...choice, serializable: value === "local" })}
      />
      <Pick
        verb="Write"
        name="How to write"
        options={WRITES}
        value={choice.once ? "exactly once" : "sent once"}
        onPick={(value) => onChange({ ...choice, once: value === "exactly once" })}
      />
    </p>
  );
}
