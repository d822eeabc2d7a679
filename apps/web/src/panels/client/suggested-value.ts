/** Suggests another value for each put, so that a lost write can be told from one that survived. */
import { isFromWebUi, type ClusterView } from "@raftarium/observer";
import type { TrackedRequest } from "../../state/page-requests.ts";

const FRUITS = ["pear", "plum", "fig", "lime", "kiwi", "mango", "peach", "melon"];

/** Returns the values that any tab has put in this run, including those that no node has reported. */
export function listPutValues(view: ClusterView, sent: readonly TrackedRequest[]): string[] {
  const reported = [...view.requests.values()].filter(isFromWebUi);
  return [
    ...reported.map(({ intent }) => intent?.writes[0]?.value ?? ""),
    ...sent.filter(({ operation }) => operation === "put").map(({ value }) => value),
  ];
}

/** Returns a value's position in the series pear, plum, …, pear2, plum2, …, or -1 if it has none. */
function findPosition(value: string): number {
  const [, fruit = "", round = "1"] = /^([a-z]{3,5})([1-9]\d{0,5})?$/u.exec(value) ?? [];
  const at = FRUITS.indexOf(fruit);
  return at === -1 ? -1 : (Number(round) - 1) * FRUITS.length + at;
}

/** Returns the value that follows the last used one in the series. */
export function suggestValue(used: readonly string[]): string {
  const position = Math.max(-1, ...used.map(findPosition)) + 1;
  const round = Math.floor(position / FRUITS.length);
  return `${FRUITS[position % FRUITS.length]}${round === 0 ? "" : round + 1}`;
}
