/** Shows two replicas without Raft on the stage. Each write on its way is a button that delivers it. */
import {
  SKETCH_KEY,
  SKETCH_REPLICAS,
  SKETCH_VALUES,
  appliedWritesOf,
  writesReceivedBy,
  type SketchDelivery,
  type Sketch,
  type SketchReplica,
} from "@raftarium/lessons";
import type { CSSProperties } from "react";
import "./sketch.css";

interface SketchProps {
  readonly sketch: Sketch;
  readonly deliveries: readonly SketchDelivery[];
  readonly onDeliver: (delivery: SketchDelivery) => void;
}

/** Positions in percent of the sketch. Each of the two columns has a client above a replica. */
const COLUMN_X = [25, 75] as const;
const [CLIENT_Y, INBOX_Y, SLOT_Y, SLOT_HEIGHT, VALUE_Y] = [11, 47, 63, 12, 90];
/** The fraction of its way at which a write waits to be delivered. */
const WAITING_AT = { straight: 0.3, across: 0.74 };

function at(x: number, y: number): CSSProperties {
  return { left: `${x}%`, top: `${y}%` };
}

function Replica({
  replica,
  sketch,
  deliveries,
  onDeliver,
}: SketchProps & { readonly replica: SketchReplica }) {
  const x = COLUMN_X[SKETCH_REPLICAS.indexOf(replica)]!;
  const received = writesReceivedBy(replica, deliveries);
  const applied = appliedWritesOf(sketch, received);
  return (
    <div role="group" aria-label={`Replica ${replica}`}>
      <b className="replica" style={at(x, INBOX_Y)}>
        Replica {replica}
      </b>
      {SKETCH_VALUES.map((value, number) => {
        const [fromX, arrival] = [COLUMN_X[number]!, received.indexOf(value)];
        const way = fromX === x ? WAITING_AT.straight : WAITING_AT.across;
        const style =
          arrival < 0
            ? at(fromX + (x - fromX) * way, CLIENT_Y + (INBOX_Y - CLIENT_Y) * way)
            : at(x, SLOT_Y + SLOT_HEIGHT * (sketch === "numbered" ? number : arrival));
        return (
          <button
            key={value}
            type="button"
            className="write"
            style={style}
            data-color={value}
            data-filled={applied.includes(value) ? "" : undefined}
            aria-disabled={arrival >= 0}
            onClick={() => onDeliver({ replica, value })}
          >
            {arrival < 0 ? "Deliver " : ""}
            {sketch === "numbered" ? `${number + 1}: ${value}` : value}{" "}
            {arrival < 0 ? null : (
              <small>
                {applied.includes(value)
                  ? `arrived ${arrival === 0 ? "first" : "second"}`
                  : "waits for 1"}
              </small>
            )}
          </button>
        );
      })}
      <output translate="no" style={at(x, VALUE_Y)} data-color={applied.at(-1)}>
        {SKETCH_KEY} = {applied.at(-1) ?? "?"}
      </output>
    </div>
  );
}

export function ReplicaSketch(props: SketchProps) {
  const [a, b] = SKETCH_REPLICAS.map(
    (replica) => appliedWritesOf(props.sketch, writesReceivedBy(replica, props.deliveries))[1],
  );
  return (
    <div className="sketch" role="group" aria-label="Replicas">
      <svg aria-hidden="true">
        {SKETCH_VALUES.flatMap((value, number) =>
          COLUMN_X.map((x) => (
            <line
              key={value + x}
              data-color={value}
              x1={`${COLUMN_X[number]}%`}
              y1={`${CLIENT_Y}%`}
              x2={`${x}%`}
              y2={`${INBOX_Y}%`}
            />
          )),
        )}
      </svg>
      {SKETCH_VALUES.map((value, number) => (
        <b key={value} style={at(COLUMN_X[number]!, CLIENT_Y - 4)} data-color={value}>
          A client writes {value}
        </b>
      ))}
      {SKETCH_REPLICAS.map((replica) => (
        <Replica key={replica} replica={replica} {...props} />
      ))}
      {a === undefined || b === undefined ? null : (
        <b className="comparison" style={at(50, VALUE_Y)}>
          {a === b ? "=" : "≠"}
        </b>
      )}
    </div>
  );
}
