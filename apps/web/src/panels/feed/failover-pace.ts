/** Chooses the part of a recording that shows a failover, and how slowly to replay it. */
import type { LeaderBand, ClusterView } from "@raftarium/observer";
import type { PlaybackTimeMapping } from "../../state/player.ts";

/** The wall-clock durations of the replay's two parts: the election timeout, and the election. */
const WAIT_SHOWN_US = 3_000_000;
const ELECTION_SHOWN_US = 7_000_000;
/** At most this much of the leaderless period is replayed, in cluster time. */
const WAIT_US_MAX = 1_000_000;
/** The time that is replayed before the old leader was lost, in cluster time. */
const LEAD_IN_US = 60_000;
/** The latency that is assumed if no message was recorded, in cluster time. */
const DEFAULT_LATENCY_US = 15_000;

/** Returns how long the winning election took, from its PreVote requests to the victory. */
function electionUs({ messages, speed }: ClusterView, { leaderId, fromUs }: LeaderBand): number {
  const requests = [...messages.values()].filter(
    ({ source, message }) => source === leaderId && !message.reply,
  );
  const lastSentUs = (kind: string): number | undefined =>
    requests.findLast(({ message }) => message.kind === kind)?.sentAtUs;
  const [preVoteUs, voteUs] = [lastSentUs("pre-vote"), lastSentUs("vote")];
  if (preVoteUs !== undefined) return fromUs - preVoteUs;
  // In slow motion, the view has already dropped the PreVote messages, so estimate the election
  // as twice the vote round trip.
  return voteUs === undefined ? (4 * DEFAULT_LATENCY_US) / speed : 2 * (fromUs - voteUs);
}

/**
 * Returns the start and the pace of a replay. At real time an election takes milliseconds and the
 * timeout before it far longer, so each has its own rate.
 *
 * @param view the cluster at the moment when `winner` became leader.
 */
export function failoverPace(
  view: ClusterView,
  previous: LeaderBand,
  winner: LeaderBand,
): { readonly fromUs: number; readonly pace: PlaybackTimeMapping } {
  const tookUs = Math.max(1000, electionUs(view, winner));
  const slowFromUs = winner.fromUs - 1.1 * tookUs;
  // Continue for one more election duration, to show the commit of the new leader's first entry.
  const untilUs = winner.fromUs + tookUs;
  const lostUs = Math.min(previous.toUs ?? slowFromUs, slowFromUs);
  const earliestUs = Math.max(previous.fromUs, slowFromUs - WAIT_US_MAX / view.speed);
  const fromUs = Math.min(slowFromUs, Math.max(earliestUs, lostUs - LEAD_IN_US / view.speed));
  const waitShownUs = Math.max(WAIT_SHOWN_US, slowFromUs - fromUs);
  const electionShownUs = Math.max(ELECTION_SHOWN_US, 2 * (untilUs - slowFromUs));
  const pace: PlaybackTimeMapping = (elapsedUs) => {
    if (elapsedUs < waitShownUs) return fromUs + (slowFromUs - fromUs) * (elapsedUs / waitShownUs);
    const share = (elapsedUs - waitShownUs) / electionShownUs;
    return share > 1 ? null : slowFromUs + (untilUs - slowFromUs) * share;
  };
  return { fromUs, pace };
}
