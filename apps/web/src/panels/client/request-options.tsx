/** Inline dropdowns for the client's target node, read consistency and retry mode. */
import { leaderOf } from "@raftarium/observer";
import { useTimeline } from "../../state/hooks.ts";
import type { RequestSettings } from "./use-requests.ts";

/** A dropdown option. The short label is shown inline and the description in the open list. */
type Option = readonly [value: string, word: string, meaning: string];

interface InlineSelectProps {
  readonly verb: string;
  /** The accessible name of the dropdown. */
  readonly name: string;
  readonly options: readonly Option[];
  readonly value: string;
  readonly onPick: (value: string) => void;
}

/** An inline dropdown: a transparent native `select` covers the visible label. */
function InlineSelect({ verb, name, options, value, onPick }: InlineSelectProps) {
  const [, label, description] = options.find(([each]) => each === value) ?? [];
  return (
    <span className="pick" title={description}>
      {verb} <b>{label}</b>
      <select aria-label={name} value={value} onChange={({ target }) => onPick(target.value)}>
        {options.map(([each, , optionText]) => (
          <option key={each} value={each}>
            {optionText}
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

interface RequestOptionsProps {
  readonly choice: RequestSettings;
  readonly onChange: (choice: RequestSettings) => void;
}

export function RequestOptions({ choice, onChange }: RequestOptionsProps) {
  const nodeIds = useTimeline((state) => state.view.nodes.map((node) => node.nodeId).join(" "));
  const leaderId = useTimeline((state) => leaderOf(state.view)?.nodeId ?? null);
  const nodes = (nodeIds.match(/\d+/g) ?? []).map((id): Option => {
    return [id, `node ${id}`, Number(id) === leaderId ? `node ${id}, leader` : `node ${id}`];
  });
  return (
    <p className="picks">
      <InlineSelect
        verb="Ask"
        name="Which node to ask"
        options={[["", "any node", "any node"], ...nodes]}
        value={String(choice.nodeId ?? "")}
        onPick={(id) => onChange({ ...choice, nodeId: id === "" ? null : Number(id) })}
      />
      <InlineSelect
        verb="Read"
        name="How to read"
        options={READS}
        value={choice.serializable ? "local" : "latest"}
        onPick={(value) => onChange({ ...choice, serializable: value === "local" })}
      />
      <InlineSelect
        verb="Write"
        name="How to write"
        options={WRITES}
        value={choice.once ? "exactly once" : "sent once"}
        onPick={(value) => onChange({ ...choice, once: value === "exactly once" })}
      />
    </p>
  );
}
