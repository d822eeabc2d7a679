/** Gives each lock one line, which tells its latest change of holder and lists the earlier ones. */
import { dropOldest, type ClusterView, type Observation } from "@raftarium/observer";
import { describeLocks } from "../describe-programs.ts";
import { spansToText } from "../spans.ts";
import { sentences, type StoryLine } from "./line.ts";

const STEPS_MAX = 5;
const LOCKS_MAX = 100;

export class LockLines {
  readonly #steps = new Map<string, readonly string[]>();

  take({ timeUs: atUs, body }: Observation, viewBefore: () => ClusterView): readonly StoryLine[] {
    if (body.kind !== "leases-changed") return [];
    return describeLocks(viewBefore(), body)
      .filter(({ isHolderChanged }) => isHolderChanged)
      .map(({ name, words: title }) => {
        const earlier = this.#steps.get(name) ?? [];
        const steps = [...earlier, ...sentences(spansToText(title))].slice(-STEPS_MAX);
        dropOldest(this.#steps.set(name, steps), LOCKS_MAX);
        return { id: `lock ${name}`, topic: "lock", atUs, title, steps };
      });
  }
}
