/** Follows the first experiment of "Change the algorithm" on real processes. */
import { test } from "vitest";
import {
  beginExperiment,
  button,
  choose,
  expectCause,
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
  await choose(followerId, "More actions", "Time out now");
  await button("Unfreeze").click();
  await expectCause("leader completeness", /vote/, line);
});
