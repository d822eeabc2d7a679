/** A lesson on lease expiry, and on why a lock needs a fencing token. */
import { any, not } from "../condition.ts";
import { hasLock, waitsForLock } from "../conditions/clients.ts";
import { health } from "../conditions/nodes.ts";
import { succeeded } from "../conditions/requests.ts";
import { need, type Lesson } from "../lesson.ts";
import { client } from "../setup.ts";
import { crash } from "../tasks/faults.ts";
import { put } from "../tasks/requests.ts";
import { unfreeze, waitUntil } from "../tasks/time.ts";

/** Runs in real time, so that the countdown of the lease matches the user's clock. */
export const locksLesson: Lesson = {
  name: "a-lock-that-expired",
  title: "Locks, leases and fencing tokens",
  idea: "Two programs share a lock. Then both believe that they hold it.",
  minutes: 4,
  nodes: 5,
  seed: 42,
  frozen: true,
  speed: 1,
  setUp: [
    client("Alice", "lock", { key: "job", to: "a", until: hasLock("Alice", "job") }),
    client("Bob", "lock", { key: "job", to: "b", until: waitsForLock("Bob", "job") }),
    client("Alice", "pause"),
  ],
  steps: [
    {
      title: "Let the lease expire",
      text:
        "Alice holds the lock `job`, and Bob is waiting for it. The lock is attached to a " +
        "**lease**, which expires 2 seconds after its last renewal. Alice's process has just " +
        "stalled. This lesson runs in real time.",
      tasks: [unfreeze, waitUntil("Alice's lease expires")],
      until: hasLock("Bob", "job"),
      result:
        "The leader revoked the expired lease, which released the lock. Bob holds it now, and " +
        "Alice does not know.",
    },
    {
      title: "Wake up as Alice",
      text: "You are Alice. You still believe that you hold the lock, so you finish your work.",
      tasks: [put("report", "old", { as: "report" })],
      until: succeeded("report"),
      result:
        "The write succeeded although Bob holds the lock, because a put does not check locks. " +
        "The remedy is a **fencing token**: a number that grows with each holder, such as the " +
        "lock key's revision. The storage rejects any write whose token is lower than the " +
        "last one.",
    },
  ],
  question: {
    from: 0,
    title: "What if the leader crashes in the meantime?",
    text: "You are back at the start, with Alice stalled. When does Bob get the lock?",
    tasks: [crash("leader"), unfreeze, waitUntil("Bob gets the lock")],
    until: hasLock("Bob", "job"),
    requires: [
      need(
        any(health("leader", "crashed"), not(hasLock("Bob", "job"))),
        "Alice's lease expired before node {leader} crashed.",
      ),
    ],
    result:
      "Later than before. The new leader does not know when Alice last renewed, so it " +
      "restarts the full 2 seconds of every lease. A lease can last longer than promised, " +
      "but it never expires early.",
  },
};
