/** Crosses the settings of a node's observer API and HTTP API with each caller and credential. */
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connectNodes } from "@raftarium/client/connect";
import type { Call } from "@raftarium/grpc";
import { createAuthority } from "@raftarium/certificates/testing";
import { NodeControlService } from "@raftarium/protocol/control";
import { ATTACH_HEADER } from "@raftarium/protocol/headers";
import { ObserverService } from "@raftarium/protocol/observer";
import { freePorts } from "@raftarium/supervisor";
import { expect, onTestFinished, test } from "vitest";
import { startNode, type StartOptions } from "../embedded/index.ts";
import { singleNodeOptions } from "../testing/embedded.ts";
import { createObserverAccess } from "./observer-access.ts";

const TOKEN = "a-token-that-is-long-enough";
const CREDENTIALS = {
  none: undefined,
  empty: "",
  shorter: TOKEN.slice(0, -1),
  longer: `${TOKEN}x`,
  right: TOKEN,
};
const ANYONE = Object.keys(CREDENTIALS);
const LOOPBACK = ["127.0.0.1:1", "127.0.0.2:1", "localhost:1", "[::1]:1"];
const OTHERS = ["0.0.0.0:1", "[::]:1", "192.0.2.1:1", "127.example:1", "localhost.example:1"];

test.each([...LOOPBACK, ...OTHERS])(
  "the observers of a node at %s need the right token",
  (listen) => {
    for (const control of [false, true]) {
      const listAdmitted = (token: string | undefined): string[] => {
        const { admit } = createObserverAccess(
          { id: 1, listen, attach: { token, control } },
          false,
        );
        return Object.entries(CREDENTIALS).flatMap(([name, given]) => {
          try {
            admit({ caller: { header: () => given } } as unknown as Call);
            return [name];
          } catch {
            return [];
          }
        });
      };
      expect(listAdmitted(TOKEN)).toEqual(["right"]);
      expect(listAdmitted(undefined)).toEqual(LOOPBACK.includes(listen) ? ANYONE : []);
    }
  },
);

test("a node does not start with attach.control and no token", async () => {
  const settings = { attach: { control: true } };
  await expect(startNode({ ...singleNodeOptions(), ...settings } as StartOptions)).rejects.toThrow(
    "attach.token",
  );
});

const authority = createAuthority(mkdtempSync(join(tmpdir(), "raftarium-access-")));
const trustedCaFile = authority.file;

test.each([
  { token: undefined, control: false, observers: ANYONE, controllers: [] },
  { token: TOKEN, control: false, observers: ["right"], controllers: [] },
  { token: TOKEN, control: true, observers: ["right"], controllers: ["right"] },
])(
  "a node admits only the right callers to each API (token $token, control $control)",
  async ({ token, control, observers, controllers }) => {
    const [metricsPort] = await freePorts(1);
    const settings = {
      attach: { token, control },
      metrics: { listen: `127.0.0.1:${metricsPort}` },
      tls: { ...authority.node("node"), trustedCaFile, allowPlain: true },
    };
    await using node = await startNode({ ...singleNodeOptions(), ...settings });

    // A valid certificate does not replace the token.
    for (const tls of [undefined, { ...authority.client("root"), trustedCaFile }]) {
      const { client, close } = connectNodes([node.address], { tls });
      onTestFinished(close);
      const admitted = { observers: [] as string[], controllers: [] as string[] };
      for (const [name, given] of Object.entries(CREDENTIALS)) {
        const headers = given === undefined ? {} : { [ATTACH_HEADER]: given };
        const { getProcess } = ObserverService.method;
        const { takeSnapshot } = NodeControlService.method;
        const observed = await client.call(getProcess, {}, { headers });
        const controlled = await client.call(takeSnapshot, {}, { headers });
        if (observed.outcome === "ok") admitted.observers.push(name);
        if (controlled.outcome === "ok") admitted.controllers.push(name);
      }
      expect(admitted).toEqual({ observers, controllers });
    }

    // Neither a TLS setting nor the token admits a web page to a plaintext port.
    for (const address of [node.address, settings.metrics.listen]) {
      const statusFor = async (more: Record<string, string>): Promise<number | undefined> => {
        const options = { agent: false, headers: { [ATTACH_HEADER]: TOKEN, ...more } };
        const [response] = await once(get(`http://${address}/livez`, options), "response");
        return (response as IncomingMessage).resume().statusCode;
      };
      const host = "rebound.example";
      expect(await statusFor({ host })).toBe(200);
      expect(await statusFor({ origin: `http://${address}` })).toBe(403);
      for (const sign of [
        { "sec-fetch-site": "same-origin" },
        { "user-agent": "like Gecko" },
        { "accept-language": "en" },
      ]) {
        expect(await statusFor({ ...sign })).toBe(200);
        expect(await statusFor({ ...sign, host })).toBe(403);
      }
    }
  },
);
