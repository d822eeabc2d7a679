/**
 * The fields that `--output json` prints, which are a stable interface. The command reference is
 * generated from these lists, and a test compares them with the output.
 *
 * A form lists the fields of an object. `name?` is an optional field, `name:type` contains one of
 * `JSON_TYPES`, and `name:type[]` contains an array of them.
 */

/** The forms that one object can have. */
export type JsonForms = readonly string[];

const HEADER = "outcome revision term nodeId";
const LOCK = "outcome name fence";
const MEMBERS = ["outcome members:member[]"];

export const JSON_TYPES: Readonly<Record<string, JsonForms>> = {
  pair: ["key value? createRevision modRevision version lease?"],
  response: ["kvs:pair[] count more", "put prevKv?:pair", "deleted prevKvs?:pair[]"],
  leaseKey: ["key"],
  member: ["nodeId name peerURLs learner"],
  node: [
    "nodeId address pid incarnation health role term leaderId commitIndex appliedIndex lastIndex",
  ],
  link: ["source target cut delayMs jitterMs dropRate duplicateRate messageKinds"],
  client: [
    "id name host agent pid command programPid? fault? connections watches leaseIds okCount rejected lastSeenUs",
  ],
};

export const JSON_FAILURE: JsonForms = [
  "outcome message code advice? endpoint attempts result? index? term?",
  "outcome message id? ttl?",
];

/** The forms of a command that `JSON_COMMANDS` does not list. */
export const JSON_DEFAULT: JsonForms = ["outcome"];

export const JSON_COMMANDS: Readonly<Record<string, JsonForms>> = {
  put: [`${HEADER} prevKv?:pair`],
  get: [`${HEADER} kvs:pair[] count more`],
  del: [`${HEADER} deleted prevKvs:pair[]`],
  txn: [`${HEADER} succeeded responses:response[]`],
  compact: [HEADER],
  "lease revoke": [HEADER],
  "lease grant": [`${HEADER} id ttl`],
  "lease timetolive": [`${HEADER} ttl grantedTtl keys?:leaseKey[]`],
  "lease list": [`${HEADER} ids`],
  "lease keep-alive": ["outcome id ttl"],
  watch: ["type revision key value? createRevision? modRevision? version? lease? prevKv?:pair"],
  lock: [LOCK],
  elect: [LOCK, "name value"],
  propose: ["outcome result index term"],
  query: ["outcome answer"],
  commands: ["kind cursor index timeMs version timerKey command result? error?"],
  status: [
    "endpoint nodeId leader leaderId learner term commitIndex appliedIndex revision diskBytes errors release?",
    "endpoint error",
  ],
  "move-leader": ["outcome leaderId"],
  "member list": MEMBERS,
  "member add": MEMBERS,
  "member promote": MEMBERS,
  "member update": MEMBERS,
  "member remove": MEMBERS,
  "member voters": ["outcome members?:member[]"],
  "snapshot save": ["outcome endpoint revision bytes"],
  repair: ["outcome index"],
  "reset-time": ["outcome index warning?"],
  cluster: ["outcome speed frozen nodes:node[] links:link[]"],
  add: ["outcome nodeId"],
  wipe: ["outcome nodeId"],
  clients: ["outcome clients:client[]"],
  "--recording": ["outcome file bytes"],
  recording: ["seconds nodeIds text"],
  "check-history": [
    "verdict operations unknown failed clients keys partitions configurations seconds times? notes? reason? impossibleLine? smallest? window?",
    "error line?",
  ],
};
