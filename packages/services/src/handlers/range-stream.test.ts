/** Tests the backpressure of a sorted RangeStream, which no client can see because it is read at once. */
import { create } from "@bufbuild/protobuf";
import { RangeRequestSchema, RangeRequest_SortTarget as Target } from "@raftarium/protocol/etcd";
import { expect, test, vi } from "vitest";
import { rangeStream } from "./range-stream.ts";

test("a sorted range stream copies its next chunk only after the last was sent", () => {
  const kvs = [1, 2].map((key) => ({ key: Uint8Array.of(key), value: new Uint8Array(2 ** 20) }));
  const write = vi.fn((_response: unknown, _onSent: () => void) => false);
  const request = create(RangeRequestSchema, { sortTarget: Target.VALUE });
  const handle = rangeStream((_call, done) => done(null, { kvs }));
  handle({ request, write, end() {} } as never);
  expect(write).toHaveBeenCalledOnce();
  write.mock.lastCall![1]();
  expect(write).toHaveBeenCalledTimes(2);
});
