/** One client's stream of watches, by gRPC. What it is sent is the key-value machine's to say. */
import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  WatchStream,
  type KeyRange,
  type WatchNotice,
  type Watches,
  type WatchSender,
} from "@raftarium/kv";
import {
  WatchCreateRequest_FilterType as Filter,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponseSchema,
} from "@raftarium/protocol/etcd";
import type { StatusError, BidiStreamCall } from "@raftarium/protocol/grpc";
import { headerToWire } from "@raftarium/protocol/kv";
import type { WatchAnswer, WatchAnswers } from "@raftarium/protocol/kv-steps";
import { clientOf } from "./client.ts";
import type { Askers } from "../rights/askers.ts";
import type { ResponseHeaders } from "./response-headers.ts";

export type WatchAnswerInit = MessageInitShape<typeof WatchResponseSchema>;
export type WatchCall = BidiStreamCall<WatchRequest, WatchAnswerInit>;

interface StreamParts {
  readonly headers: ResponseHeaders;
  readonly requests: { readonly askers: Askers };
}

export class WatchCallStream extends WatchStream<WatchAnswer> {
  readonly #call: WatchCall;

  constructor(
    call: WatchCall,
    watches: Watches,
    answers: WatchAnswers,
    { headers, requests: { askers } }: StreamParts,
  ) {
    const sender = {
      ...senderTo(call, headers, answers),
      refusal: (range: KeyRange) =>
        askers.refusal(call, { kind: "range", ...range })?.details ?? null,
    };
    super(watches, sender, clientOf(call));
    this.#call = call;
    call.onRequest(({ requestUnion: { case: kind, value } }) => {
      if (kind === "createRequest") this.create(creationFromWire(value));
      else if (kind === "cancelRequest") this.cancel(value.watchId);
      else if (kind === "progressRequest") this.requestProgress();
    });
  }

  end(reason: StatusError): void {
    this.close();
    this.#call.end(reason);
  }
}

function senderTo(
  call: WatchCall,
  headers: ResponseHeaders,
  answers: WatchAnswers,
): WatchSender<WatchAnswer> {
  return {
    begin: (withPrevious) => answers.begin(withPrevious),
    send({ revision, ...facts }: WatchNotice, taken) {
      call.write({ header: headerToWire(revision, headers.now()), ...facts }, taken);
    },
    sendEvents(watchId, events, isPart, taken) {
      const answer = answers.finish(events, watchId, headers.now(), isPart);
      call.write(answer as unknown as WatchAnswerInit, taken);
    },
  };
}

function creationFromWire({ filters, startRevision, ...creation }: WatchCreateRequest) {
  return {
    ...creation,
    startRevision: Number(startRevision),
    noPut: filters.includes(Filter.NOPUT),
    noDelete: filters.includes(Filter.NODELETE),
  };
}
