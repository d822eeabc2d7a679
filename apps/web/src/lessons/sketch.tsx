/** Renders the sketch of two replicas without Raft, with a button for each undelivered write. */
import {
  SKETCH_KEY,
  SKETCH_REPLICAS,
  SKETCH_VALUES,
  appliedWritesOf,
  writesReceivedBy,
  type SketchDelivery,
  type Sketch,
  type SketchValue,
} from "@raftarium/lessons";
import { Button } from "../ui/button.tsx";

interface SketchProps {
  readonly sketch: Sketch;
  readonly deliveries: readonly SketchDelivery[];
  readonly onDeliver: (delivery: SketchDelivery) => void;
}

export function ReplicaSketch({ sketch, deliveries, onDeliver }: SketchProps) {
  const nameOf = (value: SketchValue): string =>
    sketch === "numbered" ? `${SKETCH_VALUES.indexOf(value) + 1}: ${value}` : value;
  return (
    <div className="sketch" role="group" aria-label="Replicas" data-control="Replicas">
      {SKETCH_REPLICAS.map((replica) => {
        const received = writesReceivedBy(replica, deliveries);
        const applied = appliedWritesOf(sketch, received);
        return (
          <div key={replica} role="group" aria-label={`Replica ${replica}`}>
            {SKETCH_VALUES.map((value) => (
              <Button
                key={value}
                aria-disabled={received.includes(value)}
                onClick={() => onDeliver({ replica, value })}
              >
                Deliver {nameOf(value)}
              </Button>
            ))}
            <div className="replica" aria-live="polite">
              <b>Replica {replica}</b>
              <p>
                {received.length === 0 ? "no writes yet" : null}
                {[...new Set([...applied, ...received])].map((value) => (
                  <span key={value} data-applied={applied.includes(value) ? "" : undefined}>
                    {nameOf(value)}
                    {applied.includes(value) ? "" : " waits"}
                  </span>
                ))}
              </p>
              <code>
                {SKETCH_KEY} = {applied.at(-1) ?? "–"}
              </code>
            </div>
          </div>
        );
      })}
    </div>
  );
}
