/** The setting that chooses between the paper's elections and those with the thesis's additions. */
import { electionRulesOf, timingOf } from "@raftarium/observer";
import { isJsonEqual, useTimeline } from "../../state/hooks.ts";
import { NumberSelect } from "../../ui/number-select.tsx";
import { useSettingChange } from "../../ui/use-setting-change.ts";
import { SettingsGroup } from "./fields.tsx";

const CHOICES = [
  { label: "as in the paper", preVote: false, checkQuorum: false },
  { label: "default", preVote: true, checkQuorum: true },
  { label: "without PreVote", preVote: false, checkQuorum: true },
  { label: "without CheckQuorum", preVote: true, checkQuorum: false },
] as const;

export function Elections() {
  const change = useSettingChange();
  const rules = useTimeline(({ view }) => electionRulesOf(view), isJsonEqual);
  const choose = (choice: number): void => {
    const { preVote, checkQuorum } = CHOICES[choice]!;
    change((view) => [{ kind: "timing", timing: { ...timingOf(view), preVote, checkQuorum } }]);
  };
  return (
    <SettingsGroup title="Algorithm" categories={[]}>
      <div className="control-row">
        <NumberSelect
          label="Elections"
          values={[...CHOICES.keys()]}
          value={CHOICES.findIndex(
            ({ preVote, checkQuorum }) =>
              preVote === rules.preVote && checkQuorum === rules.checkQuorum,
          )}
          format={(choice) => CHOICES[choice]!.label}
          onChange={choose}
        />
      </div>
      <p className="control-words">
        PreVote is {rules.preVote ? "on" : "off"}.{" "}
        {rules.checkQuorum
          ? "CheckQuorum is on: a leader without a majority steps down."
          : "CheckQuorum is off: a leader stays until it sees a later term."}
      </p>
    </SettingsGroup>
  );
}
