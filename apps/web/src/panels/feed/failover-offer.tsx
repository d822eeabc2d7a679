/** Offers to replay the latest failover in slow motion. */
import type { LeaderBand } from "@raftarium/observer";
import { useServices, useTimeline } from "../../state/hooks.ts";
import { viewAt } from "../../state/seek.ts";
import { Button } from "../../ui/button.tsx";
import { failoverPace } from "./failover-pace.ts";

export default function FailoverOffer() {
  const { timeline } = useServices();
  const bands = useTimeline(
    () => timeline.recording().tape().bands,
    (before, now) => before.at(-1) === now.at(-1),
  );
  const winner = bands.at(-1);
  // Find the term's first band on the timeline bar, which starts when the election ended. A term
  // has several bands if its leader was paused and resumed.
  const firstOfTerm = bands.find(({ term }) => term === winner?.term);
  const previous = firstOfTerm && bands[bands.indexOf(firstOfTerm) - 1];
  if (firstOfTerm === undefined || previous === undefined) return null;

  const replay = async (won: LeaderBand): Promise<void> => {
    const { fromUs, pace } = failoverPace(await viewAt(timeline, won.fromUs), previous, won);
    timeline.seek(fromUs);
    timeline.play(pace);
  };
  return (
    <p className="failover-offer">
      <Button
        title={`Replays the election of term ${firstOfTerm.term}, and then returns to the present`}
        onClick={() => void replay(firstOfTerm)}
      >
        Replay in slow motion
      </Button>
    </p>
  );
}
