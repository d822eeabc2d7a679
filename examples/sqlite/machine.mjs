/** Exports the state machine for `raftarium node` and `raftarium restore`. DATABASE names its file. */
import { documents } from "./documents.mjs";

const { name, create } = documents(process.env.DATABASE ?? "sqlite-data/documents.db");

export const stateMachineName = name;
export default create;
