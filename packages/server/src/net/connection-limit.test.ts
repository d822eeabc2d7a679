/** Tests the limit on connections with streams in place of sockets. */
import { once } from "node:events";
import type { Socket } from "node:net";
import { PassThrough } from "node:stream";
import { expect, test } from "vitest";
import { ConnectionLimit, RESERVED_DESCRIPTORS, SPARE_CONNECTIONS } from "./connection-limit.ts";

const CLIENTS_MAX = 200;

function createFullLimit() {
  const limit = new ConnectionLimit(CLIENTS_MAX + RESERVED_DESCRIPTORS);
  let remotePort = 0;
  const connect = (): Socket => {
    remotePort += 1;
    const socket = Object.assign(new PassThrough(), { remotePort }) as unknown as Socket;
    limit.accept(socket);
    return socket;
  };
  const clients = Array.from({ length: CLIENTS_MAX }, connect);
  expect(clients.every((socket) => limit.admitClient(socket))).toBe(true);
  return { limit, connect, clients };
}

test("a client beyond the limit is disconnected until another client leaves", async () => {
  const { limit, connect, clients } = createFullLimit();
  const late = connect();
  expect([limit.admitClient(late), late.destroyed]).toEqual([false, true]);
  await once(clients[0]!.destroy(), "close");
  expect(limit.admitClient(connect())).toBe(true);
});

test("silent connections are bounded, and displace neither clients nor a new peer", () => {
  const { limit, connect, clients } = createFullLimit();
  const silent = Array.from({ length: 100 }, connect);
  const peer = connect();
  limit.admitPeer(peer);
  silent.push(...Array.from({ length: 100 }, connect));
  expect(silent.filter(({ destroyed }) => !destroyed)).toHaveLength(SPARE_CONNECTIONS);
  expect([peer, ...clients].some(({ destroyed }) => destroyed)).toBe(false);
});
