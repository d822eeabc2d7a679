/** The plain conversions of responses, with which the tests compare the incremental encoder. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import type * as Kv from "@raftarium/kv";
import type * as Etcd from "../gen/etcdserverpb/rpc_pb.ts";
import {
  headerToWire,
  keyValueToWire,
  putToWire,
  rangeToWire,
  type ResponderIdentity,
} from "../kv/kv.ts";

export function deleteRangeToWire(
  response: Kv.DeleteRangeResponse,
  responder: ResponderIdentity,
): MessageInitShape<typeof Etcd.DeleteRangeResponseSchema> {
  return {
    header: headerToWire(response.revision, responder),
    deleted: BigInt(response.deleted),
    prevKvs: response.prevKvs.map(keyValueToWire),
  };
}

export function txnToWire(
  response: Kv.TxnResponse,
  responder: ResponderIdentity,
): MessageInitShape<typeof Etcd.TxnResponseSchema> {
  return { header: headerToWire(response.revision, responder), ...resultsOf(response) };
}

function resultsOf({ succeeded, responses }: Kv.TxnResponse) {
  return { succeeded, responses: responses.map(operationToWire) };
}

/** As in etcd, the header of a response inside a transaction holds only the revision. */
const NO_RESPONDER: ResponderIdentity = { clusterId: 0n, memberId: 0n, raftTerm: 0n };

function operationToWire(
  response: Kv.OperationResponse,
): MessageInitShape<typeof Etcd.ResponseOpSchema> {
  switch (response.kind) {
    case "range":
      return { response: { case: "responseRange", value: rangeToWire(response, NO_RESPONDER) } };
    case "put":
      return { response: { case: "responsePut", value: putToWire(response, NO_RESPONDER) } };
    case "delete-range":
      return {
        response: { case: "responseDeleteRange", value: deleteRangeToWire(response, NO_RESPONDER) },
      };
    case "txn":
      // As in etcd, the header of a nested transaction is completely empty.
      return { response: { case: "responseTxn", value: { header: {}, ...resultsOf(response) } } };
  }
}
