/** Determines which data source a web UI URL selects. */

/**
 * The source of the data that the web UI displays, as selected by its URL. The browser opens this
 * source at startup, and the web server uses it to decide which sites may embed the page in a
 * frame. Both derive the source with this module, so they always interpret a URL in the same way.
 */
export type UiDataSource = "lesson" | "simulation" | "life" | "recording" | "output" | "cluster";

/** Returns true if the parameters select a page of questions. An exercise of a set is not one. */
export function isQuestionsUrl(parameters: URLSearchParams): boolean {
  const has = (name: string): boolean => parameters.has(name);
  return (
    ["question", "practice", "set", "compose", "grade"].some(has) &&
    !["lesson", "challenge", "exercise"].some(has)
  );
}

/**
 * Returns the data source that the query parameters select.
 *
 * @param isStatic true if the web UI is served as static files, with no cluster behind it.
 */
export function uiDataSourceOf(parameters: URLSearchParams, isStatic = false): UiDataSource {
  if (parameters.has("lesson") && (isStatic || !parameters.has("real"))) return "lesson";
  if (
    ["simulate", "challenge", "exercise"].some((name) => parameters.has(name)) ||
    isQuestionsUrl(parameters)
  )
    return "simulation";
  if (parameters.has("life")) return "life";
  if (parameters.has("recording")) return "recording";
  if (parameters.has("output")) return "output";
  return isStatic ? "simulation" : "cluster";
}

/**
 * Replaces `&amp;` with `&` in a query. Course websites escape their links, some of them twice, so
 * later parameters would otherwise be silently ignored and the wrong cluster shown.
 */
export function unescapeAmpersands(query: string): string {
  return query.replaceAll("&amp;", "&");
}

/**
 * Parses the query parameters of a request URL in the same way as the web UI parses its own
 * location.
 */
export function queryParametersOf(url: string): URLSearchParams {
  const begin = url.indexOf("?");
  // Only the first question mark starts the query. Any later ones are part of it.
  return new URLSearchParams(begin === -1 ? "" : unescapeAmpersands(url.slice(begin)));
}
