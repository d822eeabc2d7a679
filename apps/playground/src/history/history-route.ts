/** GET /history.jsonl and /history.html: the history of this page's clients. */
import {
  checkLinearizable,
  formatHistory,
  historyPage,
  withDoubts,
  type LinearizabilityResult,
  type Operation,
} from "@raftarium/checker";
import { withoutKeys, type ClientHistory } from "./client-history.ts";
import { sleep } from "../base/clock.ts";
import { notesOf, staleWords } from "./history-words.ts";
import type { Page } from "../gateway.ts";
import type { ObservationStream } from "../observations/observation-stream.ts";

/** The check blocks the event loop, and with it the cluster's observations. */
const CHECK_MS_MAX = 1_500;
/** How long healthy nodes take to report what was committed. */
const SETTLE_MS = 500;

/** Everything is in the page itself, and its data is never executed. */
const POLICY =
  "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; font-src 'self'; " +
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

type Answer = readonly [headers: Readonly<Record<string, string>>, body: string];

/** The page, and the history beside it. */
export function withHistory(
  page: Page,
  clients: ClientHistory,
  stream: Pick<ObservationStream, "recorded">,
): Page {
  const answers: Readonly<Record<string, () => Promise<Answer>>> = {
    async "/history.jsonl"() {
      await sleep(SETTLE_MS);
      const headers = {
        "content-type": "application/jsonl; charset=utf-8",
        "content-disposition": 'attachment; filename="history.jsonl"',
      };
      const notes = [...notesOf(clients), ...staleWords(clients.staleReads())];
      const asides = { notes, doubts: doubtsOf(clients) };
      const faults = clients.faults(stream.recorded());
      return [headers, formatHistory(clients.operations(), faults, asides)];
    },
    async "/history.html"() {
      const headers = {
        "content-type": "text/html; charset=utf-8",
        "content-security-policy": POLICY,
      };
      const picture = historyPage({
        title: "What clients asked through this page",
        ...(await judged(clients)),
        faults: clients.faults(stream.recorded()),
        note: notesOf(clients).join("; "),
        asides: staleWords(clients.staleReads()),
        isWhole: clients.unjudged().size === 0,
        home: "/",
        fonts: page.fonts ?? {},
      });
      return [headers, picture];
    },
  };
  return {
    ...page,
    handle(request, response) {
      const answer = request.method === "GET" && answers[request.url?.split("?")[0] ?? ""];
      if (!answer) return page.handle(request, response);
      void answer().then(([headers, body]) => {
        response.writeHead(200, { ...headers, "cache-control": "no-store" });
        response.end(body);
      });
    },
  };
}

/** In the words of withDoubts. */
function doubtsOf(clients: ClientHistory): readonly string[] {
  const count = clients.unseenCount();
  if (count === 0) return [];
  const entries = count === 1 ? "one entry" : `${count} entries`;
  return [`${entries} of the log may be others' writes, and to which keys is unknown`];
}

/** Others' writes must never make the verdict Illegal. */
export async function judged(clients: ClientHistory) {
  const asked = clients.operations();
  const first = check(asked);
  if (first.verdict !== "illegal") return { history: asked, result: first };
  await sleep(SETTLE_MS);
  const history = withoutKeys(asked, clients.foreignKeys());
  const result = history.length < asked.length ? check(history) : first;
  return { history, result: withDoubts(result, doubtsOf(clients)) };
}

function check(history: readonly Operation[]): LinearizabilityResult {
  const startMs = performance.now();
  const isOutOfTime = (): boolean => performance.now() - startMs > CHECK_MS_MAX;
  return checkLinearizable(history, { thorough: true, isOutOfTime });
}
