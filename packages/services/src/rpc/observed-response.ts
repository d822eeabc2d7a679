/** Tells observers what a request returned, so that links and recordings have it too. */
import type { DescMethodUnary } from "@bufbuild/protobuf";
import { labelOf } from "@raftarium/bytes";
import type { RequestEnd } from "./open-request.ts";
import { KV, type RangeRequest, type RangeResponse } from "@raftarium/protocol/etcd";
import { StateMachineService } from "@raftarium/protocol/machine";

const OK: RequestEnd = { outcome: "ok", detail: "" };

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
  if (method.parent !== StateMachineService) return OK;
  const { result, answer = result } = response as { result?: Uint8Array; answer?: Uint8Array };
  return answer === undefined || answer.length === 0 ? OK : { ...OK, returned: labelOf(answer) };
}
