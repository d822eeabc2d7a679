/** Serves the history of the gateway's clients at GET /history.jsonl and GET /history.html. */
import {
  checkLinearizable,
  formatHistory,
  historyPage,
  downgradeIfIncomplete,
  type LinearizabilityResult,
  type Operation,
} from "@raftarium/linearizability";
import { withoutKeys, type ClientHistory } from "./client-history.ts";
import { sleep } from "../base/clock.ts";
import { historyCoverageNotes, formatStaleReads } from "./history-notes.ts";
import type { WebUi } from "../assets.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";

/**
 * The time budget of one linearizability check. It is limited because a check blocks the event loop
 * and so delays observations.
 */
const CHECK_MS_MAX = 1_500;
/** The time allowed for healthy nodes to report the latest commits. */
const SETTLE_MS = 500;

/**
 * The Content Security Policy of the history page, which is self-contained and never executes its
 * data.
 */
const POLICY =
  "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; font-src 'self'; " +
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

type RouteResponse = readonly [headers: Readonly<Record<string, string>>, body: string];

/** Wraps the web UI handler to add the history routes. */
export function withHistoryRoutes(
  webUi: WebUi,
  clients: ClientHistory,
  stream: Pick<ObservationStream, "recorded">,
): WebUi {
  const routes: Readonly<Record<string, () => Promise<RouteResponse>>> = {
    async "/history.jsonl"() {
      await sleep(SETTLE_MS);
      const headers = {
        "content-type": "application/jsonl; charset=utf-8",
        "content-disposition": 'attachment; filename="history.jsonl"',
      };
      const notes = [...historyCoverageNotes(clients), ...formatStaleReads(clients.staleReads())];
      const asides = { notes, doubts: incompletenessReasons(clients) };
      const faults = clients.faults(stream.recorded());
      return [headers, formatHistory(clients.operations(), faults, asides)];
    },
    async "/history.html"() {
      const headers = {
        "content-type": "text/html; charset=utf-8",
        "content-security-policy": POLICY,
      };
      const html = historyPage({
        title: "What clients asked through this page",
        ...(await checkHistory(clients)),
        faults: clients.faults(stream.recorded()),
        note: [...historyCoverageNotes(clients), ...incompletenessReasons(clients)].join("; "),
        asides: formatStaleReads(clients.staleReads()),
        hasUncheckedOperations: clients.unchecked().size > 0,
        home: "/",
        fonts: webUi.fonts ?? {},
      });
      return [headers, html];
    },
  };
  return {
    ...webUi,
    handle(request, response) {
      const route = request.method === "GET" && routes[request.url?.split("?")[0] ?? ""];
      if (!route) return webUi.handle(request, response);
      void route().then(([headers, body]) => {
        response.writeHead(200, { ...headers, "cache-control": "no-store" });
        response.end(body);
      });
    },
  };
}

/** Returns the reasons why the history may be incomplete, in the form that `downgradeIfIncomplete` takes. */
function incompletenessReasons(clients: ClientHistory): readonly string[] {
  const count = clients.unseenCount();
  if (count === 0) return [];
  const entries = count === 1 ? "one entry" : `${count} entries`;
  return [`${entries} of the log may be external writes to unknown keys`];
}

/**
 * Checks the history for linearizability. After a violation, waits for pending commits to be
 * reported and checks again, so that writes that bypassed the gateway never cause a false
 * violation.
 */
export async function checkHistory(clients: ClientHistory) {
  const operations = clients.operations();
  const first = check(operations);
  if (first.verdict !== "illegal") return { history: operations, result: first };
  await sleep(SETTLE_MS);
  const history = withoutKeys(operations, clients.excludedKeys());
  const result = history.length < operations.length ? check(history) : first;
  return { history, result: downgradeIfIncomplete(result, incompletenessReasons(clients)) };
}

function check(history: readonly Operation[]): LinearizabilityResult {
  const startMs = performance.now();
  const isOutOfTime = (): boolean => performance.now() - startMs > CHECK_MS_MAX;
  return checkLinearizable(history, { thorough: true, isOutOfTime });
}
