/** Exports the state machine for `raftarium node`, `raftarium start` and `raftarium restore`. */
import { documents } from "./documents.mjs";

const { name, create } = documents();

export const stateMachineName = name;
export default create;
