/** Converts the merged observations to ObserveResponse messages for one subscriber. */
import { create } from "@bufbuild/protobuf";
import { observationToWire } from "@raftarium/protocol";
import { ObserveResponseSchema, type ObserveResponse } from "@raftarium/protocol/observer";
import type { ObservationStream } from "./observation-stream.ts";

export async function* observeResponses(
  stream: Pick<ObservationStream, "subscribe">,
  signal: AbortSignal,
): AsyncGenerator<ObserveResponse> {
  for await (const { observations, place } of stream.subscribe(signal)) {
    yield create(ObserveResponseSchema, {
      observations: observations.map(observationToWire),
      ...(place !== null && {
        place: { recordedCount: BigInt(place.recordedCount), begunUs: BigInt(place.begunUs) },
      }),
    });
  }
}
