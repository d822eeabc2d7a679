/** Changes the members and the leader through the API. */
import type { DescMessage, DescMethodUnary, MessageInitShape } from "@bufbuild/protobuf";
import { Cluster, Maintenance } from "@raftarium/protocol/etcd";
import { MEMBER_ID_HEADER } from "@raftarium/protocol/headers";
import { MembershipService } from "@raftarium/protocol/machine";
import { handOverLeadership } from "@raftarium/services";
import { spawn, waitFor, type Coroutine } from "@raftarium/client-core";
import { addressOf, leaderOf } from "@raftarium/sim-environment/environment/fleet";
import { Abandoned, type ApiClient, type StepOptions } from "./api-client.ts";

const { method: cluster } = Cluster;
const { setVoters } = MembershipService.method;
const NOT_READY = /in sync with leader|not enough started members/;

const urlsOf = (nodeId: number): string[] => [`http://${addressOf(nodeId)}`];
const withId = (id: number): StepOptions => ({ headers: { [MEMBER_ID_HEADER]: String(id) } });

export function* membershipScript(api: ApiClient): Coroutine {
  const { fleet, rng } = api.run;
  const founders = fleet.all.map(({ nodeId }) => BigInt(nodeId));
  const nodeId = fleet.nextId!;
  const [ID, peerURLs] = [BigInt(nodeId), urlsOf(nodeId)];
  // After a leader change, this request would really move a follower.
  if (api.run.swarm.faults.length === 0 || founders.length < 3) {
    const move = { ID: BigInt(leaderOf(fleet)?.nodeId ?? 1), peerURLs };
    yield* api.rejects(/it is the leader|not enough started/, cluster.memberUpdate, move);
  }
  if (founders.length === 1) {
    yield* api.rejects(NOT_READY, cluster.memberAdd, { peerURLs });
    yield* api.rejects(NOT_READY, cluster.memberRemove, { ID: 1n });
  }
  if (api.run.swarm.faults.length === 0 || founders.length === 1) {
    const { moveLeader } = Maintenance.method;
    const atLeader = { nodeId: leaderOf(fleet)?.nodeId ?? 1 };
    yield* api.rejects(/bad leader transferee/, moveLeader, { targetID: ID }, atLeader);
    yield* api.call(moveLeader, { targetID: BigInt(atLeader.nodeId) }, atLeader);
  }
  function* add(): Coroutine {
    const { member } = yield* api.call(cluster.memberAdd, {
      peerURLs: urlsOf(50),
      isLearner: true,
    });
    api.expect("the new member", [member!.ID, member!.isLearner], [ID, true]);
  }
  // A follower that does not know the new member must leave the decision to its leader.
  const update = yield* api.withIsolatedNode(function* (laggingId) {
    yield* add();
    return yield* api.open(cluster.memberUpdate, { ID, peerURLs }, { nodeId: laggingId });
  });
  if (update === undefined) yield* add();
  else yield* api.responsesOf(update);
  const process = fleet.join(nodeId);
  yield* api.call(cluster.memberUpdate, { ID, peerURLs });
  const steps = [
    api.rejects(/URLs already exists/, cluster.memberAdd, { peerURLs, isLearner: true }),
    api.rejects(/URLs already exists/, cluster.memberUpdate, { ID, peerURLs: urlsOf(1) }),
    api.rejects(/URLs are invalid/, cluster.memberAdd, { peerURLs: ["node"] }),
    api.rejects(/ID already exist/, cluster.memberAdd, { peerURLs: urlsOf(51) }, withId(1)),
    api.rejects(/from 1 up/, cluster.memberAdd, { peerURLs: urlsOf(51) }, withId(0)),
    api.rejects(/member not found/, cluster.memberRemove, { ID: 51n }),
    api.rejects(/only promote a learner/, cluster.memberPromote, { ID: 1n }),
    api.rejects(/at least one member/, setVoters, {}),
    api.rejects(/bad leader transferee|not leader/, Maintenance.method.moveLeader, {
      targetID: ID,
    }),
    api.rejects(NOT_READY, cluster.memberPromote, { ID }),
    api.rejects(NOT_READY, setVoters, { nodeIds: [...founders, ID] }),
    api.rejects(null, cluster.memberUpdate, { ID, peerURLs }),
    change(api, setVoters, { nodeIds: [...founders, 1n] }),
  ];
  for (const step of rng.shuffled(steps)) yield* step;
  process.start();
  if (rng.happens(0.5)) yield* change(api, cluster.memberPromote, { ID });
  else yield* change(api, setVoters, { nodeIds: [...founders, ID] });
  yield* expectVoters(api, [...founders, ID]);
  yield* changeLeader(api, nodeId);
  yield* change(api, cluster.memberRemove, { ID });
  yield* expectVoters(api, founders);
  yield* api.rejects(
    /removed node may have had/,
    cluster.memberAdd,
    { peerURLs, isLearner: true },
    withId(nodeId),
  );
}

/** Makes a change, for which the leader may first have to hear from some members. */
function* change<I extends DescMessage>(
  api: ApiClient,
  method: DescMethodUnary<I>,
  request: MessageInitShape<I>,
): Coroutine {
  for (let count = 0; count < 20; count += 1) {
    const reply = yield* api.attempt(method, request);
    if (reply.outcome === "ok") return;
    const { message: text } = reply;
    api.expect(`whether "${text}" is about a silent member`, NOT_READY.test(text), true);
    yield* api.sleep(200);
  }
  throw new Abandoned(`${method.name} found too few members ready`);
}

function* expectVoters(api: ApiClient, ids: readonly bigint[]): Coroutine {
  const { members } = yield* api.call(cluster.memberList, {
    linearizable: api.run.rng.happens(0.7),
  });
  const found = members.map(({ ID, isLearner, peerURLs }) => [ID, isLearner, peerURLs]);
  api.expect(
    "the members",
    found,
    ids.map((id) => [id, false, urlsOf(Number(id))]),
  );
}

/** Transfers leadership on request, or as a leader does before it shuts down. */
function* changeLeader(api: ApiClient, targetId: number): Coroutine {
  const { fleet, rng } = api.run;
  yield* api.until("a leader", () => leaderOf(fleet) !== null);
  const leader = leaderOf(fleet)!;
  if (rng.happens(0.5)) {
    yield* api.attempt(
      Maintenance.method.moveLeader,
      { targetID: BigInt(targetId) },
      { nodeId: leader.nodeId },
    );
    if (leaderOf(fleet)?.nodeId !== targetId) throw new Abandoned("the target is not the leader");
    return;
  }
  yield* waitFor((resolve) =>
    leader.inside((running) =>
      spawn(handOverLeadership(running.server().host.loop, running.node), resolve),
    ),
  );
  if (leader.isLeader()) throw new Abandoned("the leader found no successor");
}
