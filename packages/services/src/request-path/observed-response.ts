/** Tells observers what a request returned, so that links and recordings have it too. */
import type { DescMethodUnary } from "@bufbuild/protobuf";
import { labelOf } from "@raftarium/bytes";
import type { RequestEnd } from "./open-request.ts";
import {
  KV,
  type RangeRequest,
  type RangeResponse,
  type TxnResponse,
} from "@raftarium/protocol/etcd";
import { StateMachineService } from "@raftarium/protocol/machine";
import { decodeMessage } from "@raftarium/protocol/rpc";
import { formatRejection } from "@raftarium/state-machine";

type MachineResponse = { readonly result?: Uint8Array; readonly answer?: Uint8Array };

const OK: RequestEnd = { outcome: "ok", detail: "" };

/** Decoding a larger response of a transaction would delay the node's heartbeats. */
const DECODED_BYTES_MAX = 64 * 1024;

export function describeResponse(
  method: DescMethodUnary,
  request: unknown,
  response: unknown,
): RequestEnd {
  if (method === KV.method.range) {
    const { rangeEnd, keysOnly, countOnly } = request as RangeRequest;
    if (rangeEnd.length > 0 || keysOnly || countOnly) return OK;
    const [found] = (response as Partial<RangeResponse>).kvs ?? [];
    return { ...OK, ...(found ? { returned: labelOf(found.value) } : { isKeyMissing: true }) };
  }
  // The leader has the transaction's result, but a follower only relays the response.
  if (method === KV.method.txn && response instanceof Uint8Array) {
    if (response.length > DECODED_BYTES_MAX) return OK;
    const { succeeded } = decodeRelayed(method, response) as Partial<TxnResponse>;
    return succeeded === undefined ? OK : { ...OK, txnSucceeded: succeeded };
  }
  if (method.parent !== StateMachineService) return OK;
  const { result, answer = result } = decodeRelayed(method, response) as MachineResponse;
  if (answer === undefined || answer.length === 0) return OK;
  return { ...OK, detail: formatRejection(answer), returned: labelOf(answer) };
}

/** Decodes the leader's response, which a follower relays as bytes. */
function decodeRelayed(method: DescMethodUnary, response: unknown): unknown {
  try {
    return response instanceof Uint8Array ? decodeMessage(method.output, response) : response;
  } catch {
    // A malformed response must not crash the node that relays it.
    return {};
  }
}
