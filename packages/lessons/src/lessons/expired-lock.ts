/** A lesson on lease expiry, and on why a lock needs a fencing token. */
import { isBound, all, any, not } from "../condition.ts";
import { hasLock, hasFencingToken, waitsForLock } from "../conditions/clients.ts";
import { storesValue } from "../conditions/logs.ts";
import { converged, leader, nodeHasHealth } from "../conditions/nodes.ts";
import { writtenBefore, requestSucceeded } from "../conditions/requests.ts";
import { fact, stepRequirement, type Lesson } from "../lesson.ts";
import { predict, rightOption, wrongOption } from "../prediction.ts";
import { clientSetupAction } from "../setup.ts";
import { crash } from "../tasks/faults.ts";
import { fencedPut, put } from "../tasks/requests.ts";
import { unfreeze, waitUntil } from "../tasks/time.ts";
import { clientNote } from "../view/marks.ts";

/** Starts in real time, so that the countdown of the lease matches the user's clock. */
export const locksLesson: Lesson = {
  name: "a-lock-that-expired",
  title: "Locks, leases and fencing tokens",
  idea: "Two programs share a lock. Then both believe that they hold it.",
  minutes: 5,
  nodes: 5,
  seed: 42,
  frozen: true,
  speed: 1,
  setUp: [
    // On real processes, the clients of an earlier attempt may not have left the queue yet.
    { until: not(any(...["Alice", "Bob"].map((name) => hasFencingToken(name, "job", "token")))) },
    clientSetupAction("Alice", "lock", { key: "job", to: "a", until: hasLock("Alice", "job") }),
    clientSetupAction("Bob", "lock", { key: "job", to: "b", until: waitsForLock("Bob", "job") }),
    clientSetupAction("Alice", "pause"),
  ],
  steps: [
    {
      title: "Let the lease expire",
      text:
        "Alice holds the lock `job`, and Bob is waiting for it. The lock is attached to a " +
        "**lease**, which expires 2 seconds of cluster time after its last renewal. Alice's " +
        "process has just stalled.",
      view: {
        shows: "clients",
        evidence: [
          clientNote("Alice stalled", "her lease expired", "no"),
          clientNote("Bob waited", "he holds the lock", "yes"),
        ],
      },
      tasks: [unfreeze, waitUntil("Alice's lease expires")],
      until: all(hasLock("Bob", "job"), hasFencingToken("Bob", "job", "bobToken")),
      meanwhile: hasFencingToken("Alice", "job", "aliceToken"),
      result:
        "The leader revoked the expired lease, which released the lock. Bob holds it now, and " +
        "Alice does not know.",
    },
    {
      title: "Wake up as Alice",
      text:
        "Bob does his work and writes a new report. Then Alice wakes up. She still believes that " +
        "she holds the lock, so she writes her old report. You play both.",
      prediction: predict(
        "What happens to Alice's write?",
        wrongOption(
          "It is rejected, because her lease has expired.",
          "A lock is advisory. Nothing connects an ordinary put to a lock, unless the put " +
            "itself carries proof.",
        ),
        wrongOption(
          "It waits until Bob releases the lock.",
          "Only a request for the lock waits in its queue. Alice does not ask again, because " +
            "she believes that she holds it.",
        ),
        rightOption("It succeeds, because a put does not check the lock."),
      ),
      view: {
        shows: "clients",
        evidence: [
          clientNote("Bob, with the lock: put report = new", "overwritten", "no"),
          clientNote("Alice, whose lease expired: put report = old", "applied"),
        ],
      },
      tasks: [put("report", "new", { as: "bobReport" }), put("report", "old", { as: "report" })],
      until: requestSucceeded("report"),
      facts: [
        fact(writtenBefore("bobReport", "report"), "Alice's write was appended before Bob's."),
        fact(hasLock("Bob", "job"), "Bob no longer holds the lock."),
      ],
      result:
        "Alice overwrote Bob's report, although Bob holds the lock. Checking the lock before the " +
        "write would not help, because she could stall between the check and the write.",
    },
    {
      title: "Write with fencing tokens",
      text:
        "A **fencing token** is a number that grows with each holder of a lock. Here it is the " +
        "revision at which the client asked for the lock: {aliceToken} for Alice and {bobToken} " +
        "for Bob. Each write now carries its token.",
      prediction: predict(
        "Alice still believes that she holds the lock. Who stops her write?",
        wrongOption(
          "Alice does, when she sees that her token is old.",
          "Alice cannot know that. Any check that she makes may be out of date when her write arrives.",
        ),
        rightOption("The store does, when it applies the write."),
        wrongOption(
          "Nobody does, because the later write always wins.",
          "Her write does come later in the log, but it is conditional. Every node evaluates " +
            "the condition at that point of the log.",
        ),
      ),
      view: {
        shows: "clients",
        evidence: [
          clientNote("Bob, with token {bobToken}: put report = new", "applied", "yes"),
          clientNote("Alice, with token {aliceToken}: put report = old", "rejected", "no"),
        ],
      },
      tasks: [
        fencedPut("Bob", "report", "new", "bobToken"),
        fencedPut("Alice", "report", "old", "aliceToken"),
      ],
      until: storesValue("leader", "report", "new"),
      requires: [stepRequirement(hasLock("Bob", "job"), "This step needs Bob to hold the lock.")],
      result:
        "The store applied Bob's write and rejected Alice's. Each was a transaction that puts " +
        "the key only if its token still belongs to the lock. Storage outside the cluster can do " +
        "the same by rejecting any token below the highest that it has seen.",
    },
  ],
  question: {
    from: 0,
    title: "What if the leader crashes in the meantime?",
    text: "You are back at the start, with Alice stalled. When does Bob get the lock?",
    view: {
      shows: "clients",
      evidence: [
        clientNote("The new leader restarted Alice's lease", "it expired late"),
        clientNote("Bob waited longer", "he holds the lock", "yes"),
      ],
    },
    tasks: [crash("leader"), unfreeze, waitUntil("Bob gets the lock")],
    until: hasLock("Bob", "job"),
    requires: [
      stepRequirement(
        any(nodeHasHealth("leader", "crashed"), not(hasLock("Bob", "job"))),
        "Alice's lease expired before node {leader} crashed.",
      ),
    ],
    meanwhile: all(leader({ not: ["leader"], as: "heir" }), converged, hasLock("Alice", "job")),
    facts: [fact(isBound("heir"), "Alice's lease expired before a new leader could restart it.")],
    result:
      "Later than before. The new leader does not know when Alice last renewed, so it " +
      "restarts the full 2 seconds of every lease. A lease can last longer than promised, " +
      "but it never expires early.",
  },
};
