/** Our client at real nodes' ports, one of which leaves while requests are on their way to it. */
import { connectNodes } from "@raftarium/client/connect";
import { servePuts, type Put } from "@raftarium/grpc/testing/servers";
import { expect, onTestFinished, test } from "vitest";

const turn = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

test("a node that leaves costs no write: each is carried out once, there or elsewhere", async () => {
  const done: number[] = [];
  const put: Put = (call, answer) => {
    done.push(Number(new TextDecoder().decode(call.request.key)));
    // Some turns later, so that the node has several when it leaves.
    setTimeout(() => answer(null, {}), 2);
  };
  const [leaving, staying] = [await servePuts(put), await servePuts(put)];
  const { client, close } = connectNodes([leaving.address, staying.address]);
  onTestFinished(close);
  await client.put({ key: new TextEncoder().encode("0") });
  const results: ReturnType<typeof client.put>[] = [];
  for (let count = 1; count <= 300; count += 1) {
    results.push(client.put({ key: new TextEncoder().encode(`${count}`) }));
    if (count === 100) leaving.server.tryShutdown(() => undefined);
    if (count % 5 === 0) await turn();
  }
  const answers = await Promise.all(results);
  expect(answers.filter(({ outcome }) => outcome !== "ok")).toEqual([]);
  expect(done.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 301 }, (_, at) => at));
  // Otherwise nothing was on its way.
  expect(answers.filter(({ attempts }) => attempts > 1).length).toBeGreaterThan(0);
});
