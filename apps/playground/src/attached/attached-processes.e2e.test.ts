/** Tests what `attach` concludes from probes and from a node's agent. */
import { create } from "@bufbuild/protobuf";
import type { Health } from "@raftarium/observer";
import { GetProcessResponseSchema } from "@raftarium/protocol/observer";
import type { Supervisor } from "@raftarium/supervisor";
import { expect, onTestFinished, test, vi } from "vitest";
import { startAgentServer } from "../agent/server.ts";
import { AttachedProcesses } from "./attached-processes.ts";

const addressOf = (nodeId: number): string => `127.0.0.1:${nodeId}`;

/** Starts an agent for nodes 1 and 2, of which only node 1 has responded. */
async function start() {
  const agent = { health: "running" as Health, start: vi.fn<(nodeId: number) => void>() };
  const views = () =>
    [1, 2].map((nodeId) => ({
      nodeId,
      address: addressOf(nodeId),
      pid: 1,
      incarnation: 1,
      health: agent.health,
    }));
  const supervisor = {
    views,
    start: agent.start,
    crash: () => void (agent.health = "crashed"),
  } as unknown as Supervisor;
  const options = {
    files: [],
    host: "127.0.0.1",
    port: 0,
    token: "a-token-that-is-long-enough",
    tls: null,
  };
  const { port, close } = await startAgentServer(supervisor, options);
  onTestFinished(close);
  const reports: Health[] = [];
  const processes = new AttachedProcesses(({ health }) => void reports.push(health), {
    agentToken: options.token,
  });
  function respond(incarnation: bigint): void {
    const process = create(GetProcessResponseSchema, { incarnation, agent: `http:${port}` });
    processes.markReachable(1, addressOf(1), process, 1);
  }
  respond(1n);
  return { agent, processes, reports, respond };
}

test("a refused probe during a restart is not reported as another crash", async () => {
  const { agent, processes, reports, respond } = await start();
  for (const health of ["crashed", "starting", "running"] as const) {
    agent.health = health;
    await processes.markUnreachable(1, "crashed", "");
  }
  respond(2n);
  expect(reports).toEqual(["running", "crashed", "starting", "running"]);
});

test("a restarted node is reported as silent only after several failed probes", async () => {
  const { agent, processes, reports } = await start();
  agent.health = "crashed";
  await processes.markUnreachable(1, "crashed", "");
  agent.health = "running";
  for (let count = 0; count < 3; count += 1) await processes.markUnreachable(1, "silent", "");
  expect(reports).toEqual(["running", "crashed", "starting"]);
  await processes.markUnreachable(1, "silent", "");
  expect(reports.at(-1)).toBe("silent");
});

test("an agent's response is ignored if the node has responded in the meantime", async () => {
  const { agent, processes, reports, respond } = await start();
  agent.health = "crashed";
  const marked = processes.markUnreachable(1, "crashed", "");
  respond(2n);
  await marked;
  expect(reports).toEqual(["running", "starting", "running"]);
});

test("a node that has never responded is restarted by the agent at the other members' port", async () => {
  const { agent, processes } = await start();
  processes.register(2, addressOf(3));
  await expect(processes.start(2)).rejects.toThrow("its agent is unknown");
  processes.remove(2);
  processes.register(2, addressOf(2));
  await processes.start(2);
  expect(agent.start.mock.calls).toEqual([[2]]);
});

test("only a crash that went through the agent has the cause SIGKILL", async () => {
  const { agent, processes, respond } = await start();
  await processes.crash(1);
  await processes.markUnreachable(1, "crashed", "refused");
  expect(processes.view(1).cause).toBe("SIGKILL");
  respond(2n);
  agent.health = "crashed";
  await processes.markUnreachable(1, "crashed", "refused");
  expect(processes.view(1).cause).toBe("refused");
});
