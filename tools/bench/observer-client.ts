/**
 * A headless stand-in for the web UI that reads a playground's observation stream in a separate
 * process. `startObserverClient` forks this file, which replies to every IPC message with its
 * counts.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { createClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-node";
import { ObserverService } from "@raftarium/protocol/observer";

export interface ObservationCounts {
  /** The number of observations received. */
  readonly received: number;
  /**
   * The number of observations that the client missed: messages and requests omitted by sampling,
   * plus observations lost in gaps in the stream.
   */
  readonly omitted: number;
  readonly gaps: number;
}

export interface ObserverClient {
  counts(): Promise<ObservationCounts>;
  close(): Promise<void>;
}

/** Starts the client process and resolves when it has received its first observations. */
export async function startObserverClient(url: string): Promise<ObserverClient> {
  const child = fork(import.meta.filename, [url]);
  const nextCounts = async (): Promise<ObservationCounts> => {
    const [counts] = (await once(child, "message")) as [ObservationCounts];
    return counts;
  };
  await nextCounts();
  return {
    counts() {
      child.send("count");
      return nextCounts();
    },
    async close() {
      const ended = once(child, "exit");
      child.kill();
      await ended;
    },
  };
}

async function observe(baseUrl: string): Promise<void> {
  const counts = { received: 0, omitted: 0, gaps: 0 };
  const report = () => process.send?.(counts);
  process.on("message", report);
  // Node.js's global HTTP agent reads the proxy variables before we can exempt loopback.
  const nodeOptions = { agent: false };
  const transport = createConnectTransport({ baseUrl, httpVersion: "1.1", nodeOptions });
  for await (const { observations } of createClient(ObserverService, transport).observe({})) {
    const isFirst = counts.received === 0;
    counts.received += observations.length;
    for (const { body } of observations) {
      if (body.case === "messagesOmitted" || body.case === "requestsOmitted") {
        counts.omitted += Number(body.value.count);
      }
      if (body.case === "gap") {
        counts.omitted += Number(body.value.droppedCount);
        counts.gaps += 1;
      }
    }
    if (isFirst) report();
  }
}

const [, program, url] = process.argv;
if (program === import.meta.filename && url !== undefined) await observe(url);
