/** Marks a node that waits for its disk, because Raft persists before it responds (Figure 2). */
import { formatDiskWait, type Withheld } from "../format-diagnosis.ts";
import type { Mark } from "./mark.ts";

/** @param written the node's mark for the followed write. */
export function markDiskWait(withheld: Withheld, written: Mark | null): Mark {
  const wait = formatDiskWait(withheld);
  if (withheld !== null) {
    const noun = withheld === "acknowledgment" ? "ack" : withheld;
    const brief = [`${noun} waits for disk`, `${noun}: disk`];
    return { wordings: [wait, `its ${withheld} waits for its disk`, ...brief] };
  }
  const wordings = [wait, "waits for disk", "disk"] as const;
  if (written?.tally === undefined) return { wordings };
  // A leader holds nothing back, and its followers can commit the write without its own copy.
  const [first, ...shorter] = [...written.wordings.map((each) => `${wait}; ${each}`), ...wordings];
  return { wordings: [first, ...shorter], tally: written.tally };
}
