/** Inline dropdowns for the client's target node, read consistency and retry mode. */
import { leaderOf, siteOf, type ClusterView } from "@raftarium/observer";
import { isJsonEqual, useTimeline } from "../../state/hooks.ts";
import { useDirectedView } from "../../state/direction.ts";
import { GlossaryText } from "../../ui/glossary-text.tsx";
import type { RequestSettings } from "./use-requests.ts";

/** A dropdown option. The short label is shown inline and the description in the open list. */
type Option = readonly [value: string, word: string, meaning: string];

interface InlineSelectProps {
  readonly name: string;
  readonly options: readonly Option[];
  readonly value: string;
  readonly onPick: (value: string) => void;
}

/** An inline dropdown: a transparent native `select` covers the visible label. */
function InlineSelect({ name, options, value, onPick }: InlineSelectProps) {
  const [, label, description] = options.find(([each]) => each === value) ?? [];
  return (
    <span className="pick" data-control={name} title={description}>
      {name}: <b>{label}</b>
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
  ["latest", "linearizable", "linearizable: never older than an acknowledged write"],
  ["local", "serializable", "serializable: the endpoint's own copy, which may be stale"],
];

const WRITES: readonly Option[] = [
  ["sent once", "off", "off: without a response, the outcome of a write is unknown"],
  [
    "exactly once",
    "on",
    "on: retried until there is a response, in a session that identifies duplicates",
  ],
];

function listEndpoints(view: ClusterView): readonly Option[] {
  return view.nodes.map(({ nodeId }) => {
    const [name, site] = [`node ${nodeId}`, siteOf(view, nodeId)];
    const parts = [
      name,
      site && `site ${site.name}`,
      nodeId === leaderOf(view)?.nodeId && "leader",
    ];
    return [`${nodeId}`, name, parts.filter(Boolean).join(", ")];
  });
}

interface RequestOptionsProps {
  readonly choice: RequestSettings;
  readonly onChange: (choice: RequestSettings) => void;
}

export function RequestOptions({ choice, onChange }: RequestOptionsProps) {
  const nodes = useTimeline(({ view }) => listEndpoints(view), isJsonEqual);
  const isDirected = useDirectedView() !== null;
  // The non-default options stay visible while the section is collapsed.
  const changed = [choice.serializable && "serializable", choice.once && "retry"].filter(Boolean);
  return (
    <div className="picks">
      <InlineSelect
        name="Endpoint"
        options={[["", "any", "any node"], ...nodes]}
        value={String(choice.nodeId ?? "")}
        onPick={(id) => onChange({ ...choice, nodeId: id === "" ? null : Number(id) })}
      />
      <details className="options" open={isDirected}>
        <summary>Options</summary>
        <InlineSelect
          name="Reads"
          options={READS}
          value={choice.serializable ? "local" : "latest"}
          onPick={(value) => onChange({ ...choice, serializable: value === "local" })}
        />
        <InlineSelect
          name="Retry"
          options={WRITES}
          value={choice.once ? "exactly once" : "sent once"}
          onPick={(value) => onChange({ ...choice, once: value === "exactly once" })}
        />
        <p className="explanation">
          <GlossaryText>
            {choice.serializable
              ? "A serializable read may be stale."
              : "A linearizable read is never stale."}
          </GlossaryText>
        </p>
      </details>
      {changed.length === 0 ? null : <p className="explanation">Options: {changed.join(", ")}</p>}
    </div>
  );
}
