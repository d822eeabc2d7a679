/**
 * Sends the same random writes and watches to etcd and to a raft-node, and checks that both deliver
 * the same events exactly once. The raft-node is also watched over HTTP/JSON.
 */
import type { Client } from "@grpc/grpc-js";
import { create as createMessage, fromJson, toJson } from "@bufbuild/protobuf";
import type { JsonValue, MessageInitShape } from "@bufbuild/protobuf";
import {
  KV,
  Watch,
  WatchCreateRequest_FilterType as Filter,
  type WatchCreateRequestSchema,
  type WatchResponse,
} from "@raftarium/protocol/etcd";
import { EventSchema } from "@raftarium/protocol/mvcc";
import { callUnary } from "@raftarium/grpc";
import { callBidiStream } from "@raftarium/grpc/testing/streams";
import * as fc from "fast-check";
import { expect } from "vitest";
import { commandArbitrary, keyArbitrary } from "../../../packages/kv/src/testing/arbitrary.ts";
import { sendKvRequest, crashesEtcd } from "./requests.ts";
import { sharedServers, etcdTest, useServerPair } from "./server-pair.ts";

useServerPair();

const MARKER_PUT = { kind: "put", key: Uint8Array.of(1), value: Uint8Array.of(1) } as const;

interface EventJson {
  readonly type: string;
  readonly kv: { readonly key: string; readonly modRevision: string };
}

type WatchRequestUnion = NonNullable<
  MessageInitShape<typeof Watch.method.watch.input>["requestUnion"]
>;

/** A gRPC watch stream that records the received notices and events by watch id. */
class WatchStream {
  readonly #call;
  readonly received = new Map<bigint, object[]>();
  /** The most recently created watch, and the index of its first entry in `received`. */
  last: { readonly watchId: bigint; readonly from: number } | null = null;
  /** The number of requests that have no response yet. */
  #pendingCount = 0;

  constructor(client: Client) {
    this.#call = callBidiStream(client, Watch.method.watch);
    this.#call.on("data", (response: WatchResponse) => this.#onResponse(response));
    this.#call.on("error", () => undefined);
  }

  send(requestUnion: WatchRequestUnion): void {
    this.#pendingCount += 1;
    this.#call.write({ requestUnion });
  }

  async waitForResponses(): Promise<void> {
    await expect.poll(() => this.#pendingCount, { interval: 2 }).toBe(0);
  }

  async waitForEventOfLastWatch(): Promise<void> {
    const { watchId, from } = this.last!;
    await expect
      .poll(() => this.received.get(watchId)!.length, { interval: 2 })
      .toBeGreaterThan(from + 1);
  }

  isOpen(watchId: bigint): boolean {
    const entries = (this.received.get(watchId) ?? []) as {
      created?: boolean;
      canceled?: boolean;
    }[];
    return entries.some(({ created }) => created) && !entries.some(({ canceled }) => canceled);
  }

  /** Returns true if some revision both deleted and put the same key. */
  hasRecreatedKey(): boolean {
    const events = [...this.received.values()].flat() as Partial<EventJson>[];
    const textOf = ({ kv }: Partial<EventJson>) => `${kv?.key} at ${kv?.modRevision}`;
    const deleted = new Set(events.filter(({ type }) => type === "DELETE").map(textOf));
    return events.some((event) => event.type !== "DELETE" && deleted.has(textOf(event)));
  }

  close(): void {
    this.#call.cancel();
  }

  #onResponse(response: WatchResponse): void {
    const { watchId, created, canceled, compactRevision, events, header } = response;
    const list = this.received.get(watchId) ?? [];
    this.received.set(watchId, list);
    // Create and cancel responses complete a request. A cancellation caused by compaction is
    // unsolicited.
    if (created || (canceled && compactRevision === 0n)) this.#pendingCount -= 1;
    list.push(...entriesOf(response));
    if (created && !canceled) this.last = { watchId, from: list.length - 1 };
    // The header's revision must never be older than the events in the same response.
    const last = events.at(-1)?.kv?.modRevision;
    if (last !== undefined) expect(header!.revision).toBeGreaterThanOrEqual(last);
  }
}

function entriesOf(response: WatchResponse): object[] {
  const { created, canceled, compactRevision, cancelReason, events } = response;
  const notices = created || canceled ? [{ created, canceled, compactRevision, cancelReason }] : [];
  return [...notices, ...events.map((event) => toJson(EventSchema, event) as object)];
}

/** A watch over HTTP/JSON, on its own connection, that records the received notices and events. */
class JsonWatch {
  readonly received: object[] = [];
  readonly #abortController = new AbortController();

  constructor(client: Client, create: MessageInitShape<typeof WatchCreateRequestSchema>) {
    this.#read(client, create).catch(() => undefined);
  }

  close(): void {
    this.#abortController.abort();
  }

  async #read(client: Client, value: MessageInitShape<typeof WatchCreateRequestSchema>) {
    const { input, output } = Watch.method.watch;
    const request = createMessage(input, { requestUnion: { case: "createRequest", value } });
    const host = client.getChannel().getTarget().replace(/^dns:/, "");
    const { signal } = this.#abortController;
    const body = JSON.stringify(toJson(input, request));
    const response = await fetch(`http://${host}/v3/watch`, { method: "POST", body, signal });
    let text = "";
    for await (const chunk of response.body!.pipeThrough(new TextDecoderStream())) {
      const lines = (text + chunk).split("\n");
      text = lines.pop()!;
      for (const line of lines) {
        const { result } = JSON.parse(line) as { readonly result: JsonValue };
        this.received.push(...entriesOf(fromJson(output, result)));
      }
    }
  }
}

const watchArbitrary = fc.record({
  key: fc.oneof(keyArbitrary, fc.constant(new Uint8Array(0))),
  rangeEnd: fc.oneof(fc.constant(new Uint8Array(0)), fc.constant(new Uint8Array(1)), keyArbitrary),
  /**
   * How many revisions before the newest one the watch starts, or null to watch only future events.
   */
  back: fc.option(fc.integer({ min: -3, max: 25 }), { freq: 3 }),
  prevKv: fc.boolean(),
  filters: fc.subarray([Filter.NOPUT, Filter.NODELETE]),
  watchId: fc.constantFrom(0n, 0n, 0n, 3n, 100n),
  fragment: fc.boolean(),
});

const stepArbitrary = fc.oneof(
  { weight: 8, arbitrary: commandArbitrary.map((command) => ({ do: "write" as const, command })) },
  { weight: 3, arbitrary: watchArbitrary.map((watch) => ({ do: "watch" as const, watch })) },
  { weight: 1, arbitrary: fc.nat(6).map((id) => ({ do: "cancel" as const, id: BigInt(id) })) },
);

etcdTest("etcd and a raft-node deliver the same events to the same watches", async () => {
  const steps = fc.array(stepArbitrary, { minLength: 40, maxLength: 40, size: "max" });
  const kinds = new Set<string>();
  for (const sequence of await fc.sample(steps, { numRuns: 25, seed: 6 })) {
    const theirs = new WatchStream(sharedServers.theirs);
    const ours = new WatchStream(sharedServers.ours);
    const send = async (requestUnion: WatchRequestUnion): Promise<void> => {
      for (const stream of [theirs, ours]) stream.send(requestUnion);
      // Wait for both responses so that the next write sees the same watches on both servers.
      for (const stream of [theirs, ours]) await stream.waitForResponses();
    };
    const jsonWatches: [NonNullable<WatchStream["last"]>, JsonWatch][] = [];
    const expectSameEvents = () =>
      expect.poll(() => ours.received, { interval: 5 }).toEqual(theirs.received);
    // Both servers deliver events asynchronously, and a compaction or a cancellation drops those
    // that are still pending. Once a new watch on a past revision has its event, all have caught up.
    const catchUp = async (): Promise<void> => {
      await Promise.all(
        [sharedServers.theirs, sharedServers.ours].map((client) =>
          sendKvRequest(client, MARKER_PUT),
        ),
      );
      const value = { key: MARKER_PUT.key, startRevision: BigInt(await newestRevision()) };
      await send({ case: "createRequest", value });
      for (const stream of [theirs, ours]) await stream.waitForEventOfLastWatch();
      await expectSameEvents();
    };
    for (const step of sequence) {
      if (step.do === "write") {
        if (crashesEtcd(step.command, sharedServers.theirMinor)) continue;
        if (step.command.kind === "compact") await catchUp();
        await Promise.all([
          sendKvRequest(sharedServers.theirs, step.command),
          sendKvRequest(sharedServers.ours, step.command),
        ]);
        continue;
      }
      // Wait for pending responses first, including the cancellations of watches whose revision was
      // compacted.
      await expectSameEvents();
      if (step.do === "cancel") {
        if (theirs.isOpen(step.id)) await catchUp();
        if (theirs.isOpen(step.id)) {
          await send({ case: "cancelRequest", value: { watchId: step.id } });
        }
      } else {
        const { back, ...watch } = step.watch;
        const startRevision = back === null ? 0 : Math.max(1, (await newestRevision()) - back);
        const value = { ...watch, startRevision: BigInt(startRevision) };
        ours.last = null;
        await send({ case: "createRequest", value });
        if (ours.last === null || jsonWatches.length > 0) continue;
        const json = new JsonWatch(sharedServers.ours, { ...value, watchId: 0n });
        jsonWatches.push([ours.last, json]);
        await expect.poll(() => json.received.length, { interval: 2 }).toBeGreaterThan(0);
      }
    }
    await expectSameEvents();
    for (const [{ watchId, from }, json] of jsonWatches) {
      const all = ours.received.get(watchId)!.slice(from) as Partial<WatchResponse>[];
      const end = all.findIndex(
        ({ canceled, compactRevision }) => canceled && compactRevision === 0n,
      );
      const expected = end === -1 ? all : all.slice(0, end);
      await expect
        .poll(() => (end === -1 ? json.received : json.received.slice(0, end)))
        .toEqual(expected);
      json.close();
    }
    for (const each of [...theirs.received.values()].flat()) kinds.add(kindOf(each));
    if (theirs.hasRecreatedKey()) kinds.add("deleted and recreated");
    theirs.close();
    ours.close();
  }
  expect([...kinds].toSorted()).toEqual([
    "canceled",
    "canceled, compacted",
    "created",
    "created, canceled, mvcc: duplicate watch ID provided on the WatchStream",
    "created, canceled, mvcc: watcher range is empty",
    // Deleting and recreating a key in one txn is not expected with etcd 3.6 and later, because
    // `crashesEtcd` filters out such txns.
    ...(sharedServers.theirMinor < 6 ? ["deleted and recreated"] : []),
    "event",
  ]);
});

async function newestRevision(): Promise<number> {
  const { header } = await callUnary(sharedServers.ours, KV.method.range, {
    key: new Uint8Array(1),
  });
  return Number(header?.revision);
}

function kindOf(entries: object): string {
  if (!("cancelReason" in entries)) return "event";
  const { created, canceled, compactRevision, cancelReason } = entries as WatchResponse;
  const flags = [created && "created", canceled && "canceled", compactRevision > 0n && "compacted"];
  return [...flags, cancelReason].filter(Boolean).join(", ");
}
