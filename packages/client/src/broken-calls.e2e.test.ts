/** Ends a call in each possible way, and compares its outcome with what the node has processed. */
import {
  ENDINGS_AFTER_PROCESSING,
  ENDINGS_BEFORE_PROCESSING,
  serveBrokenCall,
  type Ending,
} from "@raftarium/grpc/testing/broken-calls";
import { expect, onTestFinished, test } from "vitest";
import { connectNodes } from "./connect.ts";

const key = "k";

async function connect(ending: Ending) {
  const node = await serveBrokenCall(ending);
  const { client, close } = connectNodes([node.address], { timeoutMs: 60_000, retryMs: 0 });
  onTestFinished(close);
  return { node, client };
}

test.each(ENDINGS_BEFORE_PROCESSING)("a write is sent again after $name", async (ending) => {
  const { node, client } = await connect(ending);
  expect(await client.put({ key })).toMatchObject({ outcome: "ok" });
  expect(node.processedCount).toBe(1);
});

test.each(ENDINGS_AFTER_PROCESSING)(
  "a write has an unknown outcome, and is not sent again, after $name",
  async (ending) => {
    const { node, client } = await connect(ending);
    expect(await client.put({ key })).toMatchObject({
      outcome: "unknown",
      message: expect.not.stringMatching(/retry|did not accept|not sent/) as string,
    });
    expect(node.processedCount).toBe(1);
  },
);
