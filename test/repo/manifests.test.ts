/** Checks the Kubernetes manifests in `container`, with and without TLS. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";

type Fields = Readonly<Record<string, unknown>>;

interface PodSpec extends Fields {
  readonly containers: readonly Fields[];
  readonly initContainers?: readonly Fields[];
  readonly volumes?: readonly Fields[];
}

interface Resource {
  readonly kind: string;
  readonly data?: Readonly<Record<string, string>>;
  readonly spec?: PodSpec & { readonly template?: { readonly spec: PodSpec } };
}

const root = join(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const texts = globSync("container/*.yaml", { cwd: root }).map(read);

/** The volume types that the level `restricted` allows. */
const VOLUME_TYPE =
  /^(configMap|csi|downwardAPI|emptyDir|ephemeral|persistentVolumeClaim|projected|secret)$/;

describe.each([
  ["without TLS", texts],
  ["with TLS", texts.map((text) => text.replaceAll("# TLS: ", ""))],
])("the manifests %s", (_, variants) => {
  const documents = variants.flatMap((text) => [...parseAllDocuments(text)]);
  const resources = documents.map((document) => document.toJS() as Resource);
  const find = (kind: string): Resource => resources.find((each) => each.kind === kind)!;

  test("every pod meets the Pod Security level restricted", () => {
    expect(documents.flatMap(({ errors }) => errors)).toEqual([]);
    const pods = resources.flatMap(
      ({ kind, spec }) => (kind === "Pod" ? spec : spec?.template?.spec) ?? [],
    );
    expect(pods).toHaveLength(4);
    for (const pod of pods) {
      // The contexts must match exactly, because the level restricts most of their other fields.
      expect({ fsGroup: 10_001, ...(pod["securityContext"] as Fields) }).toEqual({
        runAsNonRoot: true,
        runAsUser: 10_001,
        fsGroup: 10_001,
        seccompProfile: { type: "RuntimeDefault" },
      });
      for (const container of [...pod.containers, ...(pod.initContainers ?? [])]) {
        expect(container["securityContext"]).toEqual({
          allowPrivilegeEscalation: false,
          capabilities: { drop: ["ALL"] },
        });
      }
      expect(JSON.stringify(pod)).not.toMatch(/"host(Network|PID|IPC|Port)?":/);
      for (const { name: _name, ...source } of pod.volumes ?? [])
        expect(Object.keys(source).join()).toMatch(VOLUME_TYPE);
    }
  });

  test("the probes use HTTP at metrics.listen, which has no TLS", () => {
    const { metrics } = parse(find("ConfigMap").data!["node.yaml"]!) as {
      metrics: { listen: string };
    };
    const probe = { httpGet: { port: Number(metrics.listen.split(":").at(-1)) } };
    expect(find("StatefulSet").spec?.template?.spec.containers).toMatchObject([
      { startupProbe: probe, readinessProbe: probe, livenessProbe: probe },
    ]);
  });

  test("the StatefulSet keeps its immutable fields and replicas, so that an apply upgrades it", () => {
    const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
    expect({ ...find("StatefulSet").spec, template: undefined }).toEqual({
      serviceName: "raftarium",
      replicas: 3,
      podManagementPolicy: "Parallel",
      selector: { matchLabels: { app: "raftarium" } },
      volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
    });
  });
});
