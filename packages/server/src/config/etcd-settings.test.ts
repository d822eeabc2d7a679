/** Tests the messages about etcd's flags, environment variables and configuration keys. */
import { expect, test } from "vitest";
import { explainEtcdFlags, warningsForEtcdVariables } from "./etcd-settings.ts";
import { parseConfig } from "./load.ts";

test("an ETCD_* variable gets a warning that names its equivalent and not its value", () => {
  const warnings = warningsForEtcdVariables({
    ETCD_CLIENT_CERT_AUTH: "true",
    ETCD_ROOT_PASSWORD: "secret",
    ETCD_SOCKET_REUSE_PORT: "true",
    ETCD_NAME: "",
    ETCDCTL_API: "3",
  });
  expect(warnings).toEqual([
    expect.stringMatching(/^ETCD_CLIENT_CERT_AUTH is ignored.*set tls\.clientCertAuth/),
    expect.stringMatching(/^ETCD_ROOT_PASSWORD is ignored/),
    expect.stringMatching(/^ETCD_SOCKET_REUSE_PORT is ignored.*no equivalent/),
  ]);
  expect(warnings.join()).not.toMatch(/secret|true/);
});

test.each(["ETCD", "ETCD_CLIENT"])(
  "Kubernetes' variables for the Service %s get no warning",
  (service) => {
    const injected = Object.entries({
      SERVICE_HOST: "10.0.0.11",
      SERVICE_PORT: "2379",
      SERVICE_PORT_ETCD_CLIENT: "2379",
      PORT: "tcp://10.0.0.11:2379",
      PORT_2379_TCP: "tcp://10.0.0.11:2379",
      PORT_2379_TCP_PROTO: "tcp",
      PORT_2379_TCP_PORT: "2379",
      PORT_2379_TCP_ADDR: "10.0.0.11",
    }).map(([suffix, value]) => [`${service}_${suffix}`, value] as const);
    expect(warningsForEtcdVariables(Object.fromEntries(injected))).toEqual([]);
  },
);

test("each etcd flag is explained, in any spelling, and other arguments are ignored", () => {
  const own = ["config", "auto-compaction-mode"];
  const args = ["--data-dir", "name", "-cert-file=a.crt", "--discovery-password=secret"];
  expect(explainEtcdFlags(args, own)?.split("\n").slice(1)).toEqual([
    "  --data-dir: set dataDir in the configuration file",
    "  --cert-file: set tls.certFile in the configuration file",
    "  --discovery-password: Raftarium has no equivalent",
  ]);
  expect(explainEtcdFlags(["--auto-compaction-mode=periodic", "--constructor"], own)).toBeNull();
});

test.each(["", "experimental-"])(
  "--%swatch-progress-notify-interval has an equivalent",
  (prefix) => {
    const advice = explainEtcdFlags([`--${prefix}watch-progress-notify-interval=5s`], []);
    expect(advice).toContain("set timing.watchProgressIntervalMs");
  },
);

test("a key of etcd's configuration file gets an error that names its equivalent", () => {
  expect(() => parseConfig("initial-cluster-token: demo", "etcd.yaml")).toThrow(
    /initial-cluster-token: unknown key.*This is a setting of etcd: set cluster in/,
  );
});
