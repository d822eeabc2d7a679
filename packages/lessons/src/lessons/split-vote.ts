/** A lesson on split votes and randomized election timeouts. */
import { any } from "../condition.ts";
import {
  leader,
  noLeader,
  role,
  termAtLeast,
  twoCandidates,
  votesGiven,
} from "../conditions/nodes.ts";
import { crash, fireTimer, setTiming } from "../actions.ts";
import { when, type Lesson } from "../lesson.ts";

/**
 * Uses four nodes: after the leader crashes, a majority needs all three remaining votes, so two
 * candidates block each other.
 */
export const splitVote: Lesson = {
  name: "split-vote",
  title: "Two candidates, no leader",
  idea: "What if two nodes want to lead at the same moment?",
  minutes: 4,
  nodes: 4,
  seed: 42,
  frozen: true,
  steps: [
    {
      title: "Take the leader away",
      text:
        "Crash node {leader}. The others only notice that it is quiet. The arc around each is what " +
        "is left of its election timeout, and no two are the same. Hold N, which steps on and on, until one has run out.",
      until: role("pre-candidate", { as: "first" }),
      seen:
        "Node {first} has heard no leader for too long. Before it makes a fuss, it asks the others " +
        "whether they would vote for it.",
      doIt: [crash("leader")],
    },
    {
      title: "Wake another one",
      text:
        "What if one more had waited exactly as long? In the list of what is due, take another node's " +
        "timer, and press 'now'. Then step until both ask for votes.",
      until: twoCandidates("one", "other"),
      seen: "Nodes {one} and {other} stand for election in {one.term}. Each voted for itself.",
      doIt: [fireTimer({ but: ["leader", "first"] })],
    },
    {
      title: "Everybody has one vote a term",
      text: "Who asks first gets it. Step until all votes have been counted.",
      until: votesGiven,
      seen:
        "Node {one} has {one.votes} of them, its own included, and node {other} has {other.votes}. " +
        "A majority of {nodes} is {majority}. So {one.term} has no leader, and never will.",
    },
    {
      title: "No repair is needed",
      text: "Both wait again, each for a new time of its own, and who wakes first asks alone. Unfreeze.",
      until: leader({ as: "newLeader" }),
      seen: "Node {newLeader} leads {newLeader.term}.",
    },
  ],
  question: {
    from: 0,
    title: "What if all were equally patient?",
    text:
      "Under 'Faults and settings', set 'Random range' to 0 ms: now all wait equally long. Crash " +
      "node {leader}, and unfreeze. How many terms does it take?",
    until: any(termAtLeast(5), leader({ not: ["leader"] })),
    seen: [
      when(
        noLeader,
        "It is {term}, and there is still no leader: they all wake together, and each votes for itself. " +
          "Randomness in the timeout is not a flaw: it is what ends the quarrel.",
      ),
      when(
        leader({ as: "heir" }),
        "Node {heir} leads {heir.term}. This time small delays of the network were enough to " +
          "part them; try again, and it may take ten terms. That is why each node picks a new random timeout each time.",
      ),
    ],
    doIt: [
      setTiming({ heartbeatMs: 50, electionTimeoutMinMs: 300, electionTimeoutMaxMs: 300 }),
      crash("leader"),
    ],
  },
};
