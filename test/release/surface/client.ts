/** The commands that raft-client accepted in 0.1.0, in the order to run them, and their JSON fields. */
export const COMMANDS: readonly (readonly [command: string, fields: string])[] = [
  ["put sk 0", "nodeId outcome revision term"],
  [
    "put sk 1 --prev-kv",
    "nodeId outcome prevKv.createRevision prevKv.key prevKv.modRevision prevKv.value prevKv.version",
  ],
  [
    "get sk",
    "count kvs.0.createRevision kvs.0.key kvs.0.modRevision kvs.0.value kvs.0.version more nodeId " +
      "outcome revision term",
  ],
  ["get s --prefix --limit 10 --order descend --sort-by mod --keys-only", "count kvs.0.key"],
  ["get sk --serializable --count-only", "count"],
  ["get a --from-key --rev 2", "kvs.0.value"],
  ["put sk --ignore-value", "revision"],
  ["put sk 2 --once", "revision"],
  ["--action add --key fruit --value pear", "revision"],
  ["--action get --key fruit", "kvs.0.value"],
  ["--action delete --key fruit", "deleted"],
  ["del sk --prev-kv", "deleted nodeId outcome prevKvs.0.key prevKvs.0.value revision term"],
  ["del a z --once", "deleted"],
  ["compact 2", "nodeId outcome revision term"],
  [
    "status",
    "0.appliedIndex 0.commitIndex 0.diskBytes 0.endpoint 0.leader 0.leaderId 0.learner 0.nodeId " +
      "0.revision 0.term",
  ],
  ["member list", "members.0.learner members.0.name members.0.nodeId members.0.peerURLs.0 outcome"],
  [
    "cluster",
    "speed frozen nodes.0.nodeId nodes.0.health nodes.0.role nodes.0.pid nodes.0.address",
  ],
  ["crash 1", "outcome"],
  ["restart 1", "outcome"],
  ["pause 1", "outcome"],
  ["resume 1", "outcome"],
  ["stop 1", "outcome"],
  ["restart 1", "outcome"],
  ["disk 1 --delay 10ms", "outcome"],
  ["disk 1", "outcome"],
  ["clock 1 1.2", "outcome"],
  ["clock 1 1", "outcome"],
  [
    "link 1 2 --delay 10ms --jitter 5ms --drop 0.1 --duplicate 0.1 --kinds append,vote --both",
    "outcome",
  ],
  ["link 1 2 --both", "outcome"],
  ["partition 1 2,3", "outcome"],
  ["heal", "outcome"],
  ["speed 0.5", "outcome"],
  ["freeze", "outcome"],
  ["thaw", "outcome"],
];

/** The `txn` command, which is listed separately because its arguments contain spaces. */
export const TXN = {
  args: ["txn", "--if", "create(t) = 0", "--then", "put t 1", "--else", "get t"],
  fields: "nodeId outcome responses revision succeeded term",
};
