import { expect, test, vi } from "vitest";
import { checkComplete, outputFromUrls } from "./program-output.ts";

test("a part from a URL gets the name of its file, if the server tells it", async () => {
  const named = { "content-disposition": "inline; filename*=UTF-8''a%2Bb%20%C3%A4.log" };
  using _ = vi
    .spyOn(globalThis, "fetch")
    .mockResolvedValueOnce(new Response("", { headers: named }))
    .mockResolvedValueOnce(new Response(""));
  const output = outputFromUrls(["/output/0", "/output/1"], {});
  await checkComplete(output);
  expect(output.partNames).toEqual(["a+b ä.log", "/output/1"]);
});
