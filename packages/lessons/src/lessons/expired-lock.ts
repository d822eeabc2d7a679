/** A lesson on lease expiry, and on why a lock needs a fencing token. */
import { all } from "../condition.ts";
import { hasLock, waitsForLock } from "../conditions/clients.ts";
import { health } from "../conditions/nodes.ts";
import { finished } from "../conditions/requests.ts";
import { crash, pauseClient, put, run, takeLock } from "../actions.ts";
import type { Lesson } from "../lesson.ts";

export const aLockThatExpired: Lesson = {
  name: "a-lock-that-expired",
  title: "A lock that expired",
  idea: "Two programs take turns. Then both believe that it is theirs.",
  minutes: 4,
  nodes: 5,
  seed: 42,
  setUp: [
    takeLock("first", "job", "a"),
    run(hasLock("first", "job")),
    takeLock("second", "job", "b"),
    run(waitsForLock("second", "job")),
    pauseClient("first"),
  ],
  steps: [
    {
      title: "A client falls asleep",
      text:
        "A client called first has the lock `job`, and second waits behind it. A lock rests on a lease: its " +
        "holder renews it all the time, or it ends after two seconds. First has just stopped, as a program " +
        "does whose computer is too busy. Let time run; 'real time' is beside Freeze.",
      until: hasLock("second", "job"),
      seen:
        "The lease was not renewed, so the leader ended it, and the lock went with it. Second has it now. " +
        "First knows nothing of this: it sleeps.",
    },
    {
      title: "It wakes up",
      text:
        "Now you are first. For you no time has passed, and you still believe that the lock is yours. Finish " +
        "your work: put `report = old`.",
      until: finished("put", "report"),
      seen:
        "It was written, though second has the lock. A put does not ask who has which lock. So a lock alone " +
        "does not keep two apart. What helps is a number that grows with each holder, the fencing token: " +
        "both send it with what they write, and the service that stores the report rejects a lower one than the last.",
      doIt: [put("report", "old")],
    },
  ],
  question: {
    from: 0,
    title: "What if the leader crashes meanwhile?",
    text: "First sleeps, and its lease is running out. Crash node {leader}. When does second get the lock?",
    until: all(health("leader", "crashed"), hasLock("second", "job")),
    seen:
      "Later. A new leader does not know how long first has been silent, so it gives each lease its whole " +
      "time again. A lease may last longer than it says, and is never cut short.",
    doIt: [crash("leader")],
  },
};
