/** A pod's StatefulSet, as Kubernetes' API server has it: whether it still wants this pod. */
import { readFileSync } from "node:fs";
import { request } from "node:https";
import { join } from "node:path";

/** The parts that count of apps/v1 StatefulSet. */
export interface StatefulSet {
  readonly spec: { readonly replicas?: number; readonly ordinals?: { readonly start?: number } };
}

export interface ApiServer {
  readonly host: string;
  readonly port: string;
  /** The folder with a pod's `token`, `ca.crt` and `namespace`. */
  readonly account: string;
}

const ANSWER_MS_MAX = 3000;

/** Where every pod finds it. */
export function ownApiServer({
  KUBERNETES_SERVICE_HOST: host = "kubernetes.default.svc",
  KUBERNETES_SERVICE_PORT: port = "443",
}: NodeJS.ProcessEnv): ApiServer {
  return { host, port, account: "/var/run/secrets/kubernetes.io/serviceaccount" };
}

/**
 * Whether the pod of this number stays, or would come back. Scaled to none, or deleted, a StatefulSet
 * keeps its volumes for all of its pods.
 */
export function isWanted(ordinal: number, set: StatefulSet | null): boolean {
  if (set === null) return true;
  const { replicas = 1, ordinals } = set.spec;
  const first = ordinals?.start ?? 0;
  return replicas === 0 || (ordinal >= first && ordinal < first + replicas);
}

/** null: there is none of this name any more. Rejects, saying why, if that can't be known. */
export function readStatefulSet(server: ApiServer, name: string): Promise<StatefulSet | null> {
  // Read each time: Kubernetes renews the token.
  const read = (file: string): string => readFileSync(join(server.account, file), "utf8").trim();
  return new Promise((resolve, reject) => {
    const path = `/apis/apps/v1/namespaces/${read("namespace")}/statefulsets/${name}`;
    const fail = (found: string): void =>
      reject(
        new Error(`cannot read StatefulSet ${name} at ${server.host}:${server.port}: ${found}`),
      );
    const asked = request(
      {
        host: server.host,
        port: server.port,
        path,
        ca: read("ca.crt"),
        headers: { authorization: `Bearer ${read("token")}`, accept: "application/json" },
        timeout: ANSWER_MS_MAX,
      },
      (response) => {
        let text = "";
        response.setEncoding("utf8");
        response.on("data", (part: string) => (text += part));
        response.on("error", (error) => fail(error.message));
        response.on("end", () => {
          try {
            resolve(setIn(response.statusCode, text));
          } catch (error) {
            fail((error as Error).message);
          }
        });
      },
    );
    asked.on("timeout", () => asked.destroy(new Error(`no answer within ${ANSWER_MS_MAX} ms`)));
    asked.on("error", (error) => fail(error.message));
    asked.end();
  });
}

/** @throws Error if it is neither a StatefulSet nor says that there is none. */
function setIn(status: number | undefined, text: string): StatefulSet | null {
  if (status === 404) return null;
  if (status === 403) throw new Error(`expected a Role that lets this pod get it, ${text}`);
  if (status !== 200) throw new Error(`expected status 200, got ${status}`);
  return JSON.parse(text) as StatefulSet;
}
