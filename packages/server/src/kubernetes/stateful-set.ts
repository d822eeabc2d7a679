/**
 * Reads a pod's StatefulSet from the Kubernetes API server, to learn whether the pod was scaled
 * down.
 */
import { request } from "node:https";
import { join } from "node:path";
import { createIdentityCheck } from "@raftarium/grpc/tls";
import type { StatefulSet } from "@raftarium/services/pod-membership";
import { readCertificates } from "@raftarium/system/bounded-files";

export interface ApiServer {
  readonly host: string;
  readonly port: string;
  /** The service account's directory, which contains `token`, `ca.crt` and `namespace`. */
  readonly account: string;
}

const REQUEST_TIMEOUT_MS = 3000;

/** Returns the in-cluster API server, from the environment that Kubernetes gives every pod. */
export function inClusterApiServer({
  KUBERNETES_SERVICE_HOST: host = "kubernetes.default.svc",
  KUBERNETES_SERVICE_PORT: port = "443",
}: NodeJS.ProcessEnv): ApiServer {
  return { host, port, account: "/var/run/secrets/kubernetes.io/serviceaccount" };
}

/** Resolves to the StatefulSet, or to null if it does not exist. Rejects if the request fails. */
export function readStatefulSet(server: ApiServer, name: string): Promise<StatefulSet | null> {
  // Read the files for each request, because Kubernetes rotates the token.
  const read = (file: string): string =>
    readCertificates(join(server.account, file)).toString().trim();
  return new Promise((resolve, reject) => {
    const path = `/apis/apps/v1/namespaces/${read("namespace")}/statefulsets/${name}`;
    const fail = (found: string): void =>
      reject(
        new Error(`cannot read StatefulSet ${name} at ${server.host}:${server.port}: ${found}`),
      );
    const outgoing = request(
      {
        host: server.host,
        port: server.port,
        path,
        ca: read("ca.crt"),
        checkServerIdentity: createIdentityCheck(server.host),
        headers: { authorization: `Bearer ${read("token")}`, accept: "application/json" },
        timeout: REQUEST_TIMEOUT_MS,
      },
      (response) => {
        let text = "";
        response.setEncoding("utf8");
        response.on("data", (part: string) => (text += part));
        response.on("error", (error) => fail(error.message));
        response.on("end", () => {
          try {
            resolve(parseResponse(response.statusCode, text));
          } catch (error) {
            fail((error as Error).message);
          }
        });
      },
    );
    outgoing.on("timeout", () =>
      outgoing.destroy(new Error(`no response within ${REQUEST_TIMEOUT_MS} ms`)),
    );
    outgoing.on("error", (error) => fail(error.message));
    outgoing.end();
  });
}

/**
 * Parses the API server's response.
 *
 * @throws Error unless the response is a StatefulSet or a 404
 */
function parseResponse(status: number | undefined, text: string): StatefulSet | null {
  if (status === 404) return null;
  if (status === 403) throw new Error(`expected a Role that lets this pod get it, ${text}`);
  if (status !== 200) throw new Error(`expected status 200, got ${status}`);
  return JSON.parse(text) as StatefulSet;
}
