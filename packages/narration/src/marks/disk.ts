/** Marks a node that waits for its disk, because Raft persists before it responds (Figure 2). */
import { formatDiskWait, type Withheld } from "../format-diagnosis.ts";
import type { Mark } from "./mark.ts";

/** @param leaderMark a leader's usual mark, which stays because a leader holds nothing back. */
export function markDiskWait(withheld: Withheld, leaderMark: Mark | null): Mark {
  const wait = formatDiskWait(withheld);
  if (withheld !== null) {
    const noun = withheld === "acknowledgment" ? "ack" : withheld;
    const brief = [`${noun} waits for disk`, `${noun} waits`];
    return { wordings: [wait, `its ${withheld} waits for its disk`, ...brief] };
  }
  const { wordings = [], tally } = leaderMark ?? {};
  const [first = wait, ...shorter] = wordings.map((each) => `${wait}; ${each}`);
  return { wordings: [first, ...shorter, wait, "waits for disk"], ...(tally && { tally }) };
}
