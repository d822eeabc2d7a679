/** Follows the first experiment of "Change the algorithm" on real processes. */
import { expect, test } from "vitest";
import {
  beginExperiment,
  button,
  choose,
  expectCause,
  playground,
  put,
  useEditedCheckout,
} from "./edited-checkout.ts";

useEditedCheckout();

test("after an edit that grants votes to any log, Why? shows the vote and the edit", async () => {
  const { line, leaderId } = await beginExperiment(1);
  const followerId = leaderId === "1" ? "2" : "1";
  await choose(followerId, "Isolate");
  await put();
  await button("Freeze").click();
  await button("Unfreeze").waitFor();
  await choose(followerId, "Reconnect");
  const term = async () => (await playground.nodes()).find(({ id }) => id === followerId)?.term;
  const termBefore = await term();
  await choose(followerId, "More actions", "Time out now");
  await expect.poll(term).not.toBe(termBefore);
  await button("Unfreeze").click();
  await expectCause("leader completeness", /vote/, line);
});
