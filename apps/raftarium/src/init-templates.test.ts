/** Tests the configuration files that `raftarium init` generates, and its shell quoting. */
import { execFileSync } from "node:child_process";
import { resolve } from "node:path";
import { parseConfig } from "@raftarium/server/config/load";
import { expect, test } from "vitest";
import { shellQuote } from "@raftarium/system/command-line";
import { localConfig, hostConfig } from "./init-templates.ts";

const NAMES = ["plain", "$HOME", "${HOME}", "a $(echo b) `echo c`", 'it\'s "here"', "a\\b", "~"];

test.each(NAMES)("the generated dataDir is inside the directory named %s", (name) => {
  const environment = {
    home: "/users/ann",
    variables: { HOME: "/users/ann" },
    exists: () => false,
  };
  const { config, warnings } = parseConfig(
    localConfig(2, "c", resolve(`/${name}`), 7101),
    "node2.yaml",
    environment,
  );
  expect(config.dataDir).toBe(resolve(`/${name}/node-2`));
  expect(warnings).toEqual([]);
});

test.each([
  { security: "insecure" as const, hosts: ["pi1", "10.0.0.2", "[fd00::3]"] },
  { security: "own" as const, hosts: ["a", "b.example"] },
])(
  "each of $hosts gets a valid configuration with its own id and the token ($security)",
  ({ security, hosts }) => {
    const options = {
      cluster: "c",
      hosts,
      security,
      port: 7101,
      control: true,
      token: "shown-by-who-may-watch",
    };
    const files = hosts.map((host) => parseConfig(hostConfig(host, options), `${host}.yaml`));
    expect(files.flatMap(({ warnings }) => warnings)).toEqual([]);
    expect(files.map(({ config }) => config.id)).toEqual(hosts.map((_, at) => at + 1));
    const { config } = files.at(-1)!;
    expect(config).toMatchObject({
      listen: "[::]:7101",
      attach: { token: options.token, control: true },
    });
    expect(config.tls?.certFile).toBe(security === "own" ? "b.example.crt" : undefined);
    expect(config.peers.map(({ address }) => address)).toEqual(hosts.map((host) => `${host}:7101`));
  },
);

test.for([...NAMES, "-x", "two\nlines"])(
  "a shell reads the quoted path %s literally",
  (name, { skip }) => {
    skip(process.platform === "win32", "Windows has no POSIX shell");
    const script = `printf %s ${shellQuote(name)}`;
    expect(execFileSync("sh", ["-c", script], { encoding: "utf8" })).toBe(
      name.replace(/^-/, "./-"),
    );
  },
);
