import { expect, test } from "vitest";
import { normalizeHost } from "./host-names.ts";

test.each([
  ["DB1.Corp.Example.", "db1.corp.example"],
  ["bücher.example", "xn--bcher-kva.example"],
  ["1st", "1st"],
  ["*.corp.example", "*.corp.example"],
  ["10.0.0.2", "10.0.0.2"],
  ["FD00:0::2", "fd00::2"],
  ["[::ffff:10.0.0.2]", "::ffff:a00:2"],
])("%s is normalized to %s", (host, normalized) => {
  expect(normalizeHost(host)).toBe(normalized);
});

test("a host that subjectAltName cannot hold is refused", () => {
  const names = ["", ".", "a..b", "a..", "-a", "a-", "my_host", "a b", "a/b", "a%41", "a:7101"];
  const wildcards = ["*", "*.example", "a.*.example"];
  const addresses = ["10.1", "010.0.0.1", "10.0.0.256", "fe80::1%eth0", "[pi1]"];
  const long = ["a".repeat(64), `${"a.".repeat(126)}aa`];
  const hosts = [...names, ...wildcards, ...addresses, ...long];
  expect(hosts.filter((host) => normalizeHost(host) !== null)).toEqual([]);
});
