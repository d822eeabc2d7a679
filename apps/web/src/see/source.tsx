/** The `ObservationSource` for the output of a third-party Raft implementation. */
import { formatMappings, parseMappings, type NameMappings } from "@raftarium/see";
import { recordedCommands } from "../commands/types.ts";
import type { ObservationSource } from "../state/source.ts";
import { OutputController, type InitialSelection } from "./output-controller.ts";
import { OutputPage } from "./page.tsx";
import { outputFromUrls, type ProgramOutput } from "./program-output.ts";

const NO_SELECTION: InitialSelection = { runId: null, atSeconds: null };

/** Names the run in the address, so that a reload opens it again. */
function keepRunInUrl(runId: number): void {
  const url = new URL(location.href);
  url.searchParams.set("run", String(runId));
  for (const name of ["at", "explain"]) url.searchParams.delete(name);
  history.replaceState(null, "", url);
}

export function createOutputSource(
  programOutput: ProgramOutput,
  initial: InitialSelection = NO_SELECTION,
): ObservationSource {
  let output: OutputController | null = null;
  return {
    commands: recordedCommands,
    start(timeline) {
      const controller = new OutputController(programOutput, initial, timeline);
      output = controller;
      if (programOutput.addresses.length > 0) controller.onChoice = keepRunInUrl;
      return () => controller.end();
    },
    linkAt(atSeconds) {
      const runId = output?.state.get().runId ?? null;
      if (runId === null || programOutput.addresses.length === 0) return null;
      const outputs = programOutput.addresses.map((address) => ["output", address]);
      const mappings = formatMappings(programOutput.names);
      const map = mappings === "" ? [] : [["map", mappings]];
      const finding = output?.state.get().finding ?? null;
      const choice = finding === null ? [] : [["explain", finding.name]];
      return new URLSearchParams([
        ...outputs,
        ...map,
        ["run", String(runId)],
        ["at", atSeconds],
        ...choice,
      ]);
    },
    Page: () => (output === null ? null : <OutputPage output={output} />),
  };
}

function numberIn(parameters: URLSearchParams, name: string): number | null {
  const text = parameters.get(name);
  return text === null || !Number.isFinite(Number(text)) ? null : Number(text);
}

/** Ignores invalid mappings. The lines that needed them are then reported as skipped. */
function mappingsIn(parameters: URLSearchParams): NameMappings {
  try {
    return parseMappings(parameters.get("map") ?? "");
  } catch {
    return {};
  }
}

/**
 * Creates the source from a URL that `raftarium see` opens, such as
 * `?output=ADDRESS&run=3&at=1.1433`.
 */
export function outputSourceFromUrl(parameters: URLSearchParams): ObservationSource {
  return createOutputSource(
    outputFromUrls(
      parameters.getAll("output").filter((address) => address !== ""),
      mappingsIn(parameters),
    ),
    {
      runId: numberIn(parameters, "run"),
      atSeconds: numberIn(parameters, "at"),
      findingName: parameters.get("explain"),
    },
  );
}
