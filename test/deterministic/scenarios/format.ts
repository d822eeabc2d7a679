/** Formats log entries for the `log` command, such as "2:1 fruit=pear". */
import { decodeConfiguration, type Configuration, type Entry } from "@raftarium/raft";

type Decode = (data: Uint8Array) => string;

export function entryText({ index, term, kind, data }: Entry, decode: Decode): string {
  if (kind === "command") return `${index}:${term} ${decode(data)}`;
  const configuration = kind === "configuration" ? decodeConfiguration(data) : null;
  return `${index}:${term} ${configuration === null ? "no-op" : configurationText(configuration)}`;
}

function configurationText({ voters, votersOutgoing, learners }: Configuration): string {
  const both = votersOutgoing.length === 0 ? "" : ` and of ${votersOutgoing.join(", ")}`;
  const learnersText = learners.length === 0 ? "" : `, learners ${learners.join(", ")}`;
  return `voters ${voters.join(", ")}${both}${learnersText}`;
}
