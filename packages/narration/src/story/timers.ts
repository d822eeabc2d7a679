/** Gives each timer of a state machine one line, which tells its latest run and lists the earlier ones. */
import { sanitizeForDisplay } from "@raftarium/bytes";
import { dropOldest, type Observation } from "@raftarium/observer";
import { richText, strong } from "../spans.ts";
import { sentences, type StoryLine } from "./line.ts";

const STEPS_MAX = 5;
const TIMERS_MAX = 100;

export class TimerLines {
  readonly #steps = new Map<string, readonly string[]>();

  take({ nodeId, timeUs: atUs, body }: Observation): StoryLine | null {
    if (body.kind !== "timer-fired") return null;
    const { index, key, command, returned, error, isLastReported } = body;
    const [name, text] = [sanitizeForDisplay(key), sanitizeForDisplay(command)];
    const result = sanitizeForDisplay(
      error === "" ? `returned ${returned || "nothing"}` : `threw ${error}`,
    );
    const step = `Node ${nodeId} ran ${text} in entry ${index}, which ${result}`;
    const steps = [...(this.#steps.get(key) ?? []), ...sentences(step)].slice(-STEPS_MAX);
    dropOldest(this.#steps.set(key, steps), TIMERS_MAX);
    return {
      id: `timer ${key}`,
      topic: "timer",
      atUs,
      title: richText`${strong(`The timer ${name} ${error === "" ? "fired" : "failed"}`)}: ${text}`,
      steps,
      caveat: sentences(
        error !== "" && `Its command ${result}`,
        isLastReported && "Further timers of that second are not listed",
      ).join(" "),
    };
  }
}
