/**
 * The imports that programs written for 0.1.0 use: those in its READMEs, and sample histories for
 * testing a checker.
 */
import type { NodeApi } from "@raftarium/node";

export { decodeFrame, encodeFrame, observationFromWire } from "@raftarium/protocol";
export { KV } from "@raftarium/protocol/etcd";
export { addService, callUnary, unary } from "@raftarium/protocol/grpc";
export {
  flipSwapped,
  generateHistory,
  isExplainable,
  MAKES,
  moveReturn,
  ORDINARY,
  playCrowd,
  readFromNowhere,
  readStale,
  reappear,
  reorderReads,
  swapReads,
  WRONGS,
} from "@raftarium/checker/testing";
export type {
  Chance,
  CrowdShape,
  HistoryShape,
  MakeHistory,
  Spoil,
  Wrong,
} from "@raftarium/checker/testing";
/** The methods of a started node that released programs may call. */
export type NodeCalls = Pick<
  NodeApi<unknown>,
  | "propose"
  | "read"
  | "changeConfiguration"
  | "transferLeadership"
  | "campaign"
  | "setTimes"
  | "waitsFor"
  | "basicStatus"
  | "status"
  | "configuration"
  | "senderTo"
  | "view"
  | "image"
  | "setObserver"
  | "observe"
  | "gather"
  | "tellGathered"
  | "setTickUs"
  | "stop"
>;
