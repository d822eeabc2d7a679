/** Encodes a response with a long list without blocking the event loop. */
import { knob } from "@raftarium/knobs";
import type { DescMessage, MessageInitShape } from "@bufbuild/protobuf";
import { Chunks, encodeMessage } from "@raftarium/protocol/rpc";
import type { Steps } from "@raftarium/node";

const ITEMS_PER_STEP = knob("listResponse.itemsPerStep", 512, [1, 2]);

/**
 * Encodes `head`, and then the message that `messageOf` returns for each slice of the items.
 * Protobuf reads concatenated messages as one, and joins their lists.
 */
export function* encodeListResponse<D extends DescMessage, Item>(
  desc: D,
  head: MessageInitShape<D>,
  items: readonly Item[],
  messageOf: (slice: readonly Item[]) => MessageInitShape<D>,
): Steps<Chunks> {
  const list = [encodeMessage(desc, head)];
  for (let at = 0; at < items.length; at += ITEMS_PER_STEP.value) {
    if (at > 0) yield;
    list.push(encodeMessage(desc, messageOf(items.slice(at, at + ITEMS_PER_STEP.value))));
  }
  return new Chunks(list);
}
