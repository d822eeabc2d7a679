/** Detects that a connection has reached its limit of streams, beyond which clients queue silently. */
import type { Http2Session, Http2Stream } from "node:http2";
import { connectionIdentityOf } from "./connection.ts";

/** Calls `listener` with the client's address the first time that `streamsMax` streams are open. */
export function onStreamLimit(
  session: Http2Session,
  streamsMax: number,
  listener: (peer: string) => void,
): void {
  let openCount = 0;
  const onClose = (): void => void (openCount -= 1);
  session.on("stream", function count(stream: Http2Stream) {
    stream.on("close", onClose);
    openCount += 1;
    if (openCount < streamsMax) return;
    session.off("stream", count);
    listener(connectionIdentityOf(session).peer);
  });
}
