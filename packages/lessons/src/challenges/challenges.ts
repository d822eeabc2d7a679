/** The challenges, from easy to hard. */
import type { ClusterNode } from "@raftarium/observer";
import type { Challenge } from "./challenge.ts";
import type { ChallengeScript } from "./script.ts";

const electNode1 = (script: ChallengeScript): ChallengeScript => script.timeOut(1).rest();

function termAt(node: ClusterNode | undefined, index: number): number {
  return node?.entries.find((entry) => entry.index === index)?.term ?? 0;
}

const NEW_VOTERS = { kind: "set-voters", nodeIds: [3, 4, 5] } as const;

export const CHALLENGES: readonly Challenge[] = [
  {
    name: "double-voter",
    title: "The double voter",
    level: "easy",
    missingRule: "one-vote",
    text: "These followers vote for every candidate that asks. The cluster is new, and starts without a leader.",
    goal: { kind: "two-leaders" },
    hints: [
      "A candidate needs two of the three votes, and it already has its own.",
      "Two nodes can be candidates in the same term, if neither has heard from the other yet.",
      "Click node 1 and choose Time out now. Do the same for node 2, and then press Unfreeze.",
    ],
    moral:
      "Any two majorities share a node. If that node has only one vote, a term has only one leader.",
    solve: (script) => script.timeOut(1).timeOut(2),
  },
  {
    name: "blind-voter",
    title: "The blind voter",
    level: "easy",
    missingRule: "up-to-date",
    text: "These nodes vote without looking at the candidate's log. Node 3 was down when the cluster acknowledged fruit = pear.",
    goal: { kind: "lose-write" },
    hints: [
      "Look at the logs. Which node must not become the leader?",
      "Node 3 has to win an election before node 1 can send it the missing entry.",
      "While time is frozen, restart node 3 and choose Time out now in its menu. Then press Unfreeze.",
    ],
    deadEnd: { text: "Node 3 has caught up.", isReached: (nodes) => termAt(nodes[2], 3) === 1 },
    moral:
      "A committed entry is on a majority, so every candidate needs the vote of a node that has it. That node refuses a candidate whose log is behind.",
    setUp: (script) => electNode1(script).crash(3).put("pear").rest(),
    solve: (script) => script.restart(3).timeOut(3),
  },
  {
    name: "impatient-leader",
    title: "The impatient leader",
    level: "easy",
    missingRule: "commit-majority",
    text: "This leader commits a write, and acknowledges it, as soon as the write is on its own disk.",
    goal: { kind: "lose-write" },
    hints: [
      "How many nodes have a write at the moment when the client gets its response?",
      "Keep the write from reaching the followers. One of them can still win an election.",
      "Isolate node 1 and press Put. Choose Time out now for node 2, and then press Unfreeze.",
    ],
    moral:
      "The next leader is elected by a majority. Only an entry that is on a majority is sure to be on one of its voters.",
    controls: ["put"],
    setUp: electNode1,
    solve: (script) => script.isolate(1).put("pear").timeOut(2),
  },
  {
    name: "confident-reader",
    title: "The confident reader",
    level: "medium",
    missingRule: "confirm-reads",
    text: "This leader answers reads from its own store, without asking the other nodes. The store starts with fruit = pear.",
    goal: { kind: "stale-read" },
    hints: [
      "How does a leader find out that it has been replaced?",
      "An isolated leader does not find out. The client's Endpoint selects the node that gets a request.",
      "Isolate node 1, time out node 2 and press Unfreeze. Put fruit = plum with Endpoint node 2. After the response, get fruit with Endpoint node 1.",
    ],
    moral:
      "A leader can be replaced without knowing it. A new leader needs a majority, so a majority that still follows the old one proves that there is none.",
    controls: ["put", "get"],
    form: { value: "plum" },
    setUp: (script) => electNode1(script).put("pear").rest(),
    solve: (script) =>
      script
        .isolate(1)
        .timeOut(2)
        .waitForLeader(2)
        .put("plum", { nodeId: 2 })
        .waitForResponse()
        .get(1),
  },
  {
    name: "forgetful-voter",
    title: "The forgetful voter",
    level: "medium",
    missingRule: "persist-vote",
    text: "These nodes vote only once per term, but they do not write their vote to disk. The cluster starts without a leader.",
    goal: { kind: "two-leaders" },
    hints: [
      "What does a node know after a restart?",
      "Two candidates of one term each need the same third node. Under Pending events, you can deliver one message at a time.",
      "Time out node 1, and deliver only its RequestVote to node 3. Crash and restart node 3, time out node 2, and deliver its RequestVote to node 3. Then press Unfreeze.",
    ],
    moral:
      "A vote is binding for the whole term, and a term can outlast a process. The vote must therefore be on disk before the reply is sent.",
    solve: (script) =>
      script
        .timeOut(1)
        .deliver({ kind: "vote", from: 1, to: 3 })
        .crash(3)
        .restart(3)
        .timeOut(2)
        .deliver({ kind: "vote", from: 2, to: 3 }),
  },
  {
    name: "trusting-follower",
    title: "The trusting follower",
    level: "medium",
    missingRule: "consistency-check",
    text: "These followers check that they have an entry at prevLogIndex, but not that it has the leader's term. At the start, node 1 is isolated, and its entry 3 conflicts with the other logs.",
    goal: { kind: "diverge" },
    hints: [
      "If you reconnect node 1 now, node 2 sends it entry 3, and the conflict is repaired. When would a leader not send entry 3?",
      "A new leader assumes that every follower has its whole log, and sends only the entries after it.",
      "Time out node 3 and press Unfreeze. Once node 3 leads, reconnect node 1.",
    ],
    deadEnd: {
      text: "Node 1's conflicting entry has been repaired.",
      isReached: (nodes) => termAt(nodes[0], 3) > 1,
    },
    moral:
      "One term at one index identifies an entry and everything before it. That is the Log Matching property, and the consistency check maintains it.",
    setUp: (script) => electNode1(script).isolate(1).put("pear").timeOut(2).rest(),
    solve: (script) => script.timeOut(3).waitForLeader(3).reconnect(1),
  },
  {
    name: "longest-log",
    title: "The longest log",
    level: "medium",
    missingRule: "terms-first",
    text: "These nodes vote for a candidate whose log is longer than theirs, whatever its terms. At the start, node 1 is isolated, and node 2 has acknowledged fruit = plum.",
    goal: { kind: "lose-write" },
    hints: [
      "Node 1 lacks the plum. Can its log grow while it is isolated?",
      "Node 1 still accepts writes, if the client's Endpoint selects it. A restart makes it a follower, and it must then campaign in a term higher than 2.",
      "Keep time frozen. With Endpoint node 1, press Put three times. Crash, restart and reconnect node 1, time it out twice, and press Unfreeze.",
    ],
    deadEnd: {
      text: "Node 1 has received the plum.",
      isReached: (nodes) => termAt(nodes[0], 4) === 2,
    },
    moral:
      "A deposed leader can append any number of entries that no follower accepts. Only a later term shows that a log has seen a later leader.",
    controls: ["put"],
    setUp: (script) => electNode1(script).isolate(1).timeOut(2).rest().put("plum").rest(),
    solve(script) {
      for (const value of ["pear", "pear", "pear"]) script.put(value, { nodeId: 1 });
      script.crash(1).restart(1).reconnect(1).timeOut(1).timeOut(1);
    },
  },
  {
    name: "late-ballot",
    title: "The late ballot",
    level: "medium",
    missingRule: "stale-replies",
    text: "These candidates count every granted vote that arrives, without looking at its term. The cluster starts without a leader.",
    goal: { kind: "two-leaders" },
    hints: [
      "A node may vote for one candidate in term 1 and for another in term 2.",
      "A reply can stay in the network while its candidate times out again. Under Pending events, you can deliver one message at a time.",
      "Time out node 1, and deliver only its RequestVote to node 3. Time out node 1 again, and node 2 twice. Deliver node 2's RequestVote of term 2 to node 3, and then both granted replies.",
    ],
    moral:
      "The network can delay a message for any time. Its term tells the receiver which election it belongs to.",
    solve: (script) =>
      script
        .timeOut(1)
        .deliver({ kind: "vote", from: 1, to: 3 })
        .timeOut(1)
        .timeOut(2)
        .timeOut(2)
        .deliver({ kind: "vote", from: 2, to: 3, isNewest: true })
        .deliver({ kind: "vote", from: 3, to: 1, isReply: true })
        .deliver({ kind: "vote", from: 3, to: 2, isReply: true }),
  },
  {
    name: "echo",
    title: "The echo",
    level: "hard",
    missingRule: "deduplicate",
    text: "These state machines execute every command in the log, even a retry. If Retry is on, the client resends a write 300 ms after it has lost its connection.",
    goal: { kind: "repeat-write" },
    hints: [
      "A client that gets no response cannot know whether its write is in the log.",
      "Messages outlive their sender. A write with another Value has to get in between the first attempt and the retry.",
      "With Retry on, put fruit = pear, and crash node 1 at once. Step until node 2 has the entry, and time it out. Step until it leads, put fruit = plum, and press Unfreeze.",
    ],
    moral:
      "Raft puts a retried command in the log twice. The state machine makes it take effect once, by remembering each session's sequence numbers.",
    controls: ["put"],
    form: { once: true },
    // The first write with Retry opens the client's session.
    setUp: (script) => electNode1(script).put("apple", { once: true }).rest(),
    solve: (script) =>
      script
        .put("pear", { once: true })
        .crash(1)
        .deliver({ kind: "append", from: 1, to: 2 })
        .timeOut(2)
        .waitForLeader(2)
        .put("plum", { once: true }),
  },
  {
    name: "two-majorities",
    title: "The two majorities",
    level: "hard",
    missingRule: "joint-consensus",
    text: "These nodes switch from the old voters to the new ones in one step, as soon as the change is in their log. At the start, nodes 1, 2 and 3 are the voters, and nodes 4 and 5 are learners.",
    goal: { kind: "two-leaders" },
    hints: [
      "The nodes do not all learn of the change at the same moment.",
      "Nodes 1 and 2 are a majority of the old voters. Nodes 4 and 5 are a majority of the new ones.",
      "Change the voters, and deliver only the AppendEntries to node 4. Isolate node 3, time out nodes 1 and 4, and press Unfreeze.",
    ],
    deadEnd: {
      text: "Nodes 1 and 2 both know the new voters.",
      isReached: (nodes) => nodes.slice(0, 2).every(({ role }) => role === "learner"),
    },
    moral:
      "A majority of the old voters need not overlap with a majority of the new ones. In joint consensus, no decision is made without both.",
    extraAction: { label: "Change the voters to 3, 4 and 5", action: NEW_VOTERS },
    cluster: { nodeCount: 5 },
    // One voter leaves at a time, which is safe without joint consensus.
    setUp: (script) =>
      script
        .timeOut(3)
        .rest()
        .act({ kind: "set-voters", nodeIds: [1, 2, 3, 4] })
        .rest()
        .act({ kind: "set-voters", nodeIds: [1, 2, 3] })
        .rest(),
    solve: (script) =>
      script
        .act(NEW_VOTERS)
        .deliver({ kind: "append", from: 3, to: 4 })
        .isolate(3)
        .timeOut(1)
        .timeOut(4),
  },
  {
    name: "eager-eraser",
    title: "The eager eraser",
    level: "hard",
    missingRule: "truncate-on-conflict",
    text: "These followers replace their uncommitted entries with those of each AppendEntries, even if nothing conflicts. At the start, node 1 has just sent two writes, in separate messages.",
    goal: { kind: "lose-write" },
    hints: [
      "What would a follower do if the message with entry 3 arrived again after entry 4?",
      "Under Pending events, duplicate adds a second copy of a message. The leader must commit entry 4, but the follower must not receive the new commitIndex.",
      "Duplicate entry 3 to node 2. Deliver one copy, then entry 4, and then the reply with match 4. Deliver the other copy of entry 3. Isolate node 1, time out node 2, and press Unfreeze.",
    ],
    deadEnd: {
      text: "Both followers know that entry 4 is committed.",
      isReached: (nodes) => nodes.every(({ commitIndex }) => commitIndex >= 4),
    },
    moral:
      "An acknowledgement says that the follower will keep the entry. An old message, arriving late, must not take that back.",
    setUp: (script) => electNode1(script).put("pear").put("plum"),
    solve: (script) =>
      script
        .duplicate({ kind: "append", from: 1, to: 2 })
        .deliver({ kind: "append", from: 1, to: 2 })
        .deliver({ kind: "append", from: 1, to: 2 })
        .deliver({ kind: "append", from: 2, to: 1, isReply: true, isNewest: true })
        .deliver({ kind: "append", from: 1, to: 2 })
        .isolate(1)
        .timeOut(2),
  },
  {
    name: "replica-counter",
    title: "The replica counter",
    level: "hard",
    missingRule: "commit-current-term",
    text: "These leaders commit any entry that is on a majority, even one from an earlier term. Nodes 1 and 3 each led a term, and each kept its entry 3 to itself. Every AppendEntries carries one entry.",
    goal: { kind: "lose-commit" },
    hints: [
      "Node 3's last entry has term 2. It can win the vote of any node whose log ends in term 1.",
      "Let node 1 lead again and commit its old entry 3, but cut it off before node 2 gets an entry of the new term. A crash does not stop a message in flight.",
      "Time out node 1, and choose Run until an entry is committed. Isolate node 1, restart node 3, time it out twice, and press Unfreeze.",
    ],
    deadEnd: {
      text: "Node 2 has an entry from after term 2, so it will not vote for a log that ends earlier.",
      isReached: (nodes) => termAt(nodes[1], 3) > 2 || termAt(nodes[1], 4) > 2,
    },
    moral:
      "This is Figure 8 of the paper. Voters compare last terms, so an old entry on a majority is safe only once an entry of the current term follows it there.",
    cluster: { entriesPerAppendMax: 1 },
    setUp: (script) =>
      electNode1(script)
        .isolate(1)
        .put("pear")
        .timeOut(3)
        .waitForLeader(3)
        .isolate(3)
        .crash(3)
        .act({ kind: "heal" })
        .waitUntil(1, ({ role }) => role === "follower"),
    solve: (script) =>
      script
        .timeOut(1)
        .waitUntil(1, ({ commitIndex }) => commitIndex === 3)
        .isolate(1)
        .restart(3)
        .timeOut(3)
        .timeOut(3),
  },
];
