/** Exports the state machine for `raftarium simulate`. It ignores DATABASE, which may hold real data. */
import { join } from "node:path";
import { documents } from "./documents.mjs";

export default ({ dataDir }) => documents(join(dataDir, "documents.db")).create();

const randomKey = (random) => `key${random.integer(1, 1000)}`;

export const generateCommand = (random) =>
  JSON.stringify({
    key: randomKey(random),
    text: random.pick(["hello", "two\nlines", "größer", null]),
  });

export const generateQuery = (random) => JSON.stringify({ key: randomKey(random) });

export const invariant = (machine) =>
  machine.rows(1).length === 0 ||
  machine.storedIndex() > 0 ||
  "a document was stored without its index";
