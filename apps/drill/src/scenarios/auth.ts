/** Enables auth for `--user`, and defines the scenarios in which the program's tokens expire. */
import { randomUUID } from "node:crypto";
import { createClient } from "@connectrpc/connect";
import type { ClusterController } from "@raftarium/app-playground/cluster/cluster";
import { Auth } from "@raftarium/protocol/etcd";
import { requireActivity } from "./cluster-failures.ts";
import { revokeRemaining, testableLeases } from "./lease-failures.ts";
import { NotExercisedError, type ScenarioRun, type ScenarioScript } from "./run.ts";
import type { UserCredentials } from "./scenario.ts";

const ROOT = "root";
const CALL_OPTIONS = { timeoutMs: 30_000 };

const authOf = (cluster: ClusterController) => createClient(Auth, cluster.route(null).transport);

/** Creates the user with full access, and enables auth. */
export async function enableAuth(cluster: ClusterController, user: UserCredentials): Promise<void> {
  const auth = authOf(cluster);
  const users = user.name === ROOT ? [user] : [user, { name: ROOT, password: randomUUID() }];
  await auth.roleAdd({ name: ROOT }, CALL_OPTIONS);
  for (const { name, password } of users) {
    await auth.userAdd({ name, password }, CALL_OPTIONS);
    await auth.userGrantRole({ user: name, role: ROOT }, CALL_OPTIONS);
  }
  await auth.authEnable({}, CALL_OPTIONS);
}

async function expireTokens(run: ScenarioRun): Promise<void> {
  if (run.settings.user === undefined)
    throw new NotExercisedError("auth is not enabled; use --user");
  await requireActivity(run);
  run.beginFault();
  run.disturb();
  await run.cluster.expireTokens();
  run.disturb();
}

export const TOKEN_EXPIRED_SCENARIO: ScenarioScript = {
  name: "token-expired",
  title: "its auth token expires",
  description: "Invalidates the program's auth tokens, and resets its connections. Needs --user.",
  async play(run) {
    await expireTokens(run);
    // An open stream outlives its token, so the program meets the expiry when it reconnects.
    await run.setFault("reset");
    await run.probe();
    await run.recover();
  },
};

export const TOKEN_EXPIRED_CONNECTED_SCENARIO: ScenarioScript = {
  name: "token-expired-connected",
  title: "token expires while connected",
  description: "Invalidates the tokens on open connections, and revokes the leases. Needs --user.",
  async play(run) {
    const hasCalls = testableLeases(run).length > 0 || run.models.some(({ isPoller }) => isPoller);
    if (!hasCalls) throw new NotExercisedError("the program has no lease and no regular calls");
    await expireTokens(run);
    // To register again, the program must make calls and create watches on its old streams.
    await revokeRemaining(run, testableLeases(run));
    await run.recover();
  },
};
