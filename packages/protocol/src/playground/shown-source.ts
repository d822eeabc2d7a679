/**
 * What an address of the page shows. The page starts with that, and its server decides by it who may
 * frame the page: so the two can't differ.
 */
export type ShownSource = "lesson" | "simulation" | "life" | "recording" | "output" | "cluster";

/** @param isAlone the page is served as files: there is no cluster behind it. */
export function shownSource(parameters: URLSearchParams, isAlone = false): ShownSource {
  if (parameters.has("lesson") && (isAlone || !parameters.has("real"))) return "lesson";
  if (parameters.has("simulate")) return "simulation";
  if (parameters.has("life")) return "life";
  if (parameters.has("recording")) return "recording";
  if (parameters.has("output")) return "output";
  return isAlone ? "simulation" : "cluster";
}

/**
 * Pages of courses write `&amp;` in their links, and some write it twice: what stands behind it would be
 * left out without a word, and another cluster be shown.
 */
export function withoutEntities(query: string): string {
  return query.replaceAll("&amp;", "&");
}

/** The parameters of a request's URL, as the page finds them in its address. */
export function parametersOf(url: string): URLSearchParams {
  const begin = url.indexOf("?");
  // Only the first question mark begins a query; the next ones are part of it.
  return new URLSearchParams(begin === -1 ? "" : withoutEntities(url.slice(begin)));
}
