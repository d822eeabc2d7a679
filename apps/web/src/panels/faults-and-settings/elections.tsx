/** The settings that choose between the paper's elections and those with the thesis's additions. */
import { electionRulesOf, timingOf } from "../../commands/reset-faults.ts";
import { useServices, useTimeline } from "../../state/hooks.ts";
import { NumberSelect } from "../../ui/number-select.tsx";
import { SettingsGroup, useActions } from "./fields.tsx";

const [ON, OFF] = [1, 0];

export function Elections() {
  const { simulation } = useServices();
  const timing = useTimeline(({ view }) => timingOf(view));
  const act = useActions();
  const rules = electionRulesOf(timing, simulation?.state.get().basicElections);
  const set = (preVote: boolean, checkQuorum: boolean): void =>
    act([{ kind: "timing", timing: { ...timing, preVote, checkQuorum } }]);
  return (
    <SettingsGroup title="Algorithm" categories={[]}>
      <div className="control-row">
        <NumberSelect
          label="Elections"
          values={[ON, OFF]}
          value={rules.preVote === rules.checkQuorum ? Number(rules.preVote) : null}
          format={(value) => (value === ON ? "default" : "as in the paper")}
          onChange={(value) => set(value === ON, value === ON)}
        />
        <NumberSelect
          label="PreVote"
          values={[ON, OFF]}
          value={Number(rules.preVote)}
          format={(value) => (value === ON ? "on" : "off")}
          onChange={(value) => set(value === ON, rules.checkQuorum)}
        />
      </div>
      <p className="control-words">
        {rules.checkQuorum
          ? "CheckQuorum is on: a leader without a majority steps down."
          : "CheckQuorum is off: a leader stays until it sees a later term."}
      </p>
    </SettingsGroup>
  );
}
