/** Tests the detection of a connection at its limit of streams. */
import { EventEmitter } from "node:events";
import type { Http2Session } from "node:http2";
import { expect, test, vi } from "vitest";
import { onStreamLimit } from "./stream-limit.ts";

test("only open streams count toward the limit, which is reported once", () => {
  const socket = { remoteAddress: "127.0.0.1", remotePort: 5 };
  const session = Object.assign(new EventEmitter(), { socket });
  const listener = vi.fn();
  onStreamLimit(session as unknown as Http2Session, 2, listener);
  const open = (): EventEmitter => {
    const stream = new EventEmitter();
    session.emit("stream", stream);
    return stream;
  };
  open().emit("close");
  open();
  expect(listener).not.toHaveBeenCalled();
  open().emit("close");
  open();
  expect(listener.mock.calls).toEqual([["127.0.0.1:5"]]);
});
