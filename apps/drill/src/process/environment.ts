/** Tells the user's commands where the cluster is, and checks that a command can be executed. */
import { accessSync, constants, statSync } from "node:fs";
import { delimiter, resolve } from "node:path";
import { OPERATOR_VARIABLE } from "@raftarium/protocol/headers";
import { UsageError } from "@raftarium/system/command-line";
import { exemptFromProxy } from "@raftarium/system/no-proxy";
import type { UserCredentials } from "../scenarios/scenario.ts";

const EXECUTABLE = "an executable";
const MISSING = "no such file";
/** Matches the variables with which our client and etcdctl find a cluster and log in to it. */
const CLUSTER_VARIABLE =
  /^(?:RAFTARIUM|ETCDCTL)_(?:ENDPOINTS?|DISCOVERY_SRV(?:_NAME)?|USER|PASSWORD|AUTH_JWT_TOKEN|CACERT|CERT|KEY)$/;

/** The addresses and credentials with which a command uses the cluster. */
export interface ClusterAccess {
  /** The nodes' `host:port` addresses. */
  readonly endpoints: readonly string[];
  /** The files of the CA, and of a client's certificate and key. Omitted without `--tls`. */
  readonly tls?: Readonly<Record<"cacert" | "cert" | "key", string>> | undefined;
  readonly user?: UserCredentials | undefined;
  /** The 1-based number of the program instance. */
  readonly instance?: number;
}

export function environmentFor(
  { endpoints, tls, user, instance }: ClusterAccess,
  inherited: NodeJS.ProcessEnv = process.env,
): NodeJS.ProcessEnv {
  // The operator key would give the program permissions that it does not have in production.
  // The others describe the user's own cluster, and could take precedence over the drill's.
  const env = Object.fromEntries(
    Object.entries(inherited).filter(
      ([name]) => name !== OPERATOR_VARIABLE && !CLUSTER_VARIABLE.test(name),
    ),
  );
  return {
    // Python buffers output to a pipe, which would give its lines the wrong timestamps.
    PYTHONUNBUFFERED: "1",
    ...env,
    ...exemptFromProxy(["127.0.0.1"], env),
    ETCD_ENDPOINTS: endpoints.join(","),
    ETCDCTL_ENDPOINTS: endpoints.join(","),
    ...(tls && { ETCDCTL_CACERT: tls.cacert, ETCDCTL_CERT: tls.cert, ETCDCTL_KEY: tls.key }),
    ...(user && { ETCDCTL_USER: `${user.name}:${user.password}` }),
    ...(instance !== undefined && { RAFTARIUM_DRILL_INSTANCE: String(instance) }),
  };
}

/** Replaces placeholders such as `{endpoints}` in an argument. Unknown ones are left unchanged. */
export function expandPlaceholders(
  argument: string,
  { endpoints, tls, instance }: ClusterAccess,
): string {
  const urls = endpoints.map((endpoint) => `${tls === undefined ? "http" : "https"}://${endpoint}`);
  const values = new Map(
    Object.entries({
      endpoints: endpoints.join(","),
      urls: urls.join(","),
      instance: instance?.toString(),
      ...tls,
    }),
  );
  return argument.replaceAll(/\{(\w+)\}/g, (text, name: string) => values.get(name) ?? text);
}

/** @throws UsageError unless `command` is an executable file, or the name of one on the PATH. */
export function requireExecutable(command: string): void {
  const isPath = command.includes("/");
  const directories = isPath ? [""] : (process.env["PATH"] ?? "").split(delimiter);
  if (directories.some((each) => kindOf(resolve(each, command)) === EXECUTABLE)) return;
  const found = kindOf(command);
  let problem = "expected a program of that name on the PATH, found none";
  if (found === MISSING && /[ =]/.test(command)) {
    problem = "expected a program, got a shell command; remove the quotes, or use sh -c";
  } else if (isPath) problem = `expected an executable at ${resolve(command)}, got ${found}`;
  else if (found === EXECUTABLE) problem += `; did you mean ./${command}?`;
  throw new UsageError(`cannot run '${command}': ${problem}`);
}

function kindOf(path: string): string {
  try {
    if (statSync(path).isDirectory()) return "a directory";
  } catch {
    return MISSING;
  }
  try {
    accessSync(path, constants.X_OK);
    return EXECUTABLE;
  } catch {
    return "a file without execute permission; use chmod +x, or name its interpreter first";
  }
}
