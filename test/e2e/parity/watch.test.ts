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
import { callBidiStream, callUnary } from "@raftarium/grpc";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { commandArbitrary, keyArbitrary } from "../../../packages/kv/src/testing/arbitrary.ts";
import { ask, endsEtcd } from "./ask.ts";
import { both, installed, useBoth } from "./both.ts";

useBoth();

const MARK = { kind: "put", key: Uint8Array.of(1), value: Uint8Array.of(1) } as const;

interface EventJson {
  readonly type: string;
  readonly kv: { readonly key: string; readonly modRevision: string };
}

type Union = NonNullable<MessageInitShape<typeof Watch.method.watch.input>["requestUnion"]>;

/** A gRPC watch stream that records the received notices and events by watch id. */
class Stream {
  readonly #call;
  readonly heard = new Map<bigint, object[]>();
  /** The most recently created watch, and the index of its first entry in `received`. */
  last: { readonly watchId: bigint; readonly from: number } | null = null;
  /** The number of requests that have no response yet. */
  #waiting = 0;

  constructor(client: Client) {
    this.#call = callBidiStream(client, Watch.method.watch);
    this.#call.on("data", (answer: WatchResponse) => this.#take(answer));
    this.#call.on("error", () => undefined);
  }

  send(requestUnion: Union): void {
    this.#waiting += 1;
    this.#call.write({ requestUnion });
  }

  async answered(): Promise<void> {
    await expect.poll(() => this.#waiting, { interval: 2 }).toBe(0);
  }

  isOpen(watchId: bigint): boolean {
    const responses = (this.heard.get(watchId) ?? []) as {
      created?: boolean;
      canceled?: boolean;
    }[];
    return responses.some(({ created }) => created) && !responses.some(({ canceled }) => canceled);
  }

  /** Returns true if some revision both deleted and put the same key. */
  heardAnew(): boolean {
    const events = [...this.heard.values()].flat() as Partial<EventJson>[];
    const textOf = ({ kv }: Partial<EventJson>) => `${kv?.key} at ${kv?.modRevision}`;
    const deleted = new Set(events.filter(({ type }) => type === "DELETE").map(textOf));
    return events.some((event) => event.type !== "DELETE" && deleted.has(textOf(event)));
  }

  close(): void {
    this.#call.cancel();
  }

  #take(answer: WatchResponse): void {
    const { watchId, created, canceled, compactRevision, events, header } = answer;
    const list = this.heard.get(watchId) ?? [];
    this.heard.set(watchId, list);
    // Create and cancel responses complete a request. A cancellation caused by compaction is
    // unsolicited.
    if (created || (canceled && compactRevision === 0n)) this.#waiting -= 1;
    list.push(...entriesOf(answer));
    if (created && !canceled) this.last = { watchId, from: list.length - 1 };
    // The header's revision must never be older than the events in the same response.
    const last = events.at(-1)?.kv?.modRevision;
    if (last !== undefined) expect(header!.revision).toBeGreaterThanOrEqual(last);
  }
}

function entriesOf(answer: WatchResponse): object[] {
  const { created, canceled, compactRevision, cancelReason, events } = answer;
  const notices = created || canceled ? [{ created, canceled, compactRevision, cancelReason }] : [];
  return [...notices, ...events.map((event) => toJson(EventSchema, event) as object)];
}

/** A watch over HTTP/JSON, on its own connection, that records the received notices and events. */
class JsonWatch {
  readonly heard: object[] = [];
  readonly #ending = new AbortController();

  constructor(client: Client, create: MessageInitShape<typeof WatchCreateRequestSchema>) {
    this.#read(client, create).catch(() => undefined);
  }

  close(): void {
    this.#ending.abort();
  }

  async #read(client: Client, value: MessageInitShape<typeof WatchCreateRequestSchema>) {
    const { input, output } = Watch.method.watch;
    const asked = createMessage(input, { requestUnion: { case: "createRequest", value } });
    const host = client.getChannel().getTarget().replace(/^dns:/, "");
    const { signal } = this.#ending;
    const body = JSON.stringify(toJson(input, asked));
    const answer = await fetch(`http://${host}/v3/watch`, { method: "POST", body, signal });
    let text = "";
    for await (const piece of answer.body!.pipeThrough(new TextDecoderStream())) {
      const lines = (text + piece).split("\n");
      text = lines.pop()!;
      for (const line of lines) {
        const { result } = JSON.parse(line) as { readonly result: JsonValue };
        this.heard.push(...entriesOf(fromJson(output, result)));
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

const title = `etcd and a raft-node deliver the same events to the same watches${
  installed ? "" : " (etcd is not installed)"
}`;
test.skipIf(!installed)(title, async () => {
  const steps = fc.array(stepArbitrary, { minLength: 40, maxLength: 40, size: "max" });
  const kinds = new Set<string>();
  for (const sequence of fc.sample(steps, { numRuns: 25, seed: 6 })) {
    const theirs = new Stream(both.theirs);
    const ours = new Stream(both.ours);
    const send = async (requestUnion: Union): Promise<void> => {
      for (const stream of [theirs, ours]) stream.send(requestUnion);
      // Wait for both responses so that the next write sees the same watches on both servers.
      for (const stream of [theirs, ours]) await stream.answered();
    };
    const jsonWatches: [NonNullable<Stream["last"]>, JsonWatch][] = [];
    const same = () => expect.poll(() => ours.heard, { interval: 5 }).toEqual(theirs.heard);
    for (const step of sequence) {
      if (step.do === "write") {
        if (endsEtcd(step.command, both.theirMinor)) continue;
        // etcd syncs all lagging watches together every 100 ms. Before compacting, create one more
        // watch on a past revision: when it has its event, all watches have caught up.
        if (step.command.kind === "compact") {
          await Promise.all([both.theirs, both.ours].map((client) => ask(client, MARK)));
          const value = { key: MARK.key, startRevision: BigInt(await newest()) };
          await send({ case: "createRequest", value });
          await same();
        }
        await Promise.all([ask(both.theirs, step.command), ask(both.ours, step.command)]);
        continue;
      }
      // Wait for pending responses first, including the cancellations of watches whose revision was
      // compacted.
      await same();
      if (step.do === "cancel") {
        if (theirs.isOpen(step.id)) {
          await send({ case: "cancelRequest", value: { watchId: step.id } });
        }
      } else {
        const { back, ...watch } = step.watch;
        const startRevision = back === null ? 0 : Math.max(1, (await newest()) - back);
        const value = { ...watch, startRevision: BigInt(startRevision) };
        ours.last = null;
        await send({ case: "createRequest", value });
        if (ours.last === null || jsonWatches.length > 0) continue;
        const json = new JsonWatch(both.ours, { ...value, watchId: 0n });
        jsonWatches.push([ours.last, json]);
        await expect.poll(() => json.heard.length, { interval: 2 }).toBeGreaterThan(0);
      }
    }
    await same();
    for (const [{ watchId, from }, json] of jsonWatches) {
      const all = ours.heard.get(watchId)!.slice(from) as Partial<WatchResponse>[];
      const end = all.findIndex(
        ({ canceled, compactRevision }) => canceled && compactRevision === 0n,
      );
      const expected = end === -1 ? all : all.slice(0, end);
      await expect
        .poll(() => (end === -1 ? json.heard : json.heard.slice(0, end)))
        .toEqual(expected);
      json.close();
    }
    for (const each of [...theirs.heard.values()].flat()) kinds.add(kindOf(each));
    if (theirs.heardAnew()) kinds.add("deleted and recreated");
    theirs.close();
    ours.close();
  }
  expect([...kinds].toSorted()).toEqual([
    "canceled",
    "canceled, compacted",
    "created",
    "created, canceled, mvcc: duplicate watch ID provided on the WatchStream",
    "created, canceled, mvcc: watcher range is empty",
    // `crashesEtcd` filters out these transactions for etcd 3.6 and later.
    ...(both.theirMinor < 6 ? ["deleted and recreated"] : []),
    "event",
  ]);
});

async function newest(): Promise<number> {
  const { header } = await callUnary(both.ours, KV.method.range, { key: new Uint8Array(1) });
  return Number(header?.revision);
}

function kindOf(responses: object): string {
  if (!("cancelReason" in responses)) return "event";
  const { created, canceled, compactRevision, cancelReason } = responses as WatchResponse;
  const words = [created && "created", canceled && "canceled", compactRevision > 0n && "compacted"];
  return [...words, cancelReason].filter(Boolean).join(", ");
}
