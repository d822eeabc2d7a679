/**
 * The rules panel. It lists the rules of Raft, highlights those that decided the selected message or
 * event, and removes a rule from a simulation.
 */
import { RAFT_RULES, type RuleDecision, type RuleName } from "@raftarium/lessons/rules";
import { messageText } from "@raftarium/narration";
import { isRemovableRule, type RemovableRule } from "@raftarium/sim-cluster/variants";
import { useEffect, useRef, useState } from "react";
import "./rules.css";
import { FULL_RAFT_NAME } from "../base/edited-core.ts";
import { electionRulesOf } from "@raftarium/observer";
import { openPanelsStore } from "../state/open-panels.ts";
import { useSelector, useServices, useTimeline } from "../state/hooks.ts";
import { showError, uiStore } from "../state/ui.ts";
import { TextButton } from "../ui/button.tsx";
import { useDismiss } from "../ui/escape.ts";
import { markLiterals } from "../ui/literals.tsx";
import { Panel } from "../ui/panel.tsx";
import { changeMissingRule } from "./change-rule.ts";
import { RuleCode } from "./rule-code.tsx";
import { decisionsAbout, decisionsAt, mainDecision, useDecisions } from "./use-decisions.ts";
import { autoScrollTo } from "../ui/attention.ts";

const NAMES = Object.keys(RAFT_RULES) as readonly RuleName[];
const GROUPS = [...new Set(NAMES.map((name) => RAFT_RULES[name].group))];
/** The maximum number of decisions shown per rule. One event can cause a decision for each peer. */
const SHOWN_PER_RULE_MAX = 3;

const isTelling = ({ effect }: RuleDecision): boolean => effect !== "routine";

/** Returns the decisions of the selected message, of the selected moment, or else the latest ones. */
function useSelection(): { readonly caption: string; readonly selected: readonly RuleDecision[] } {
  const flight = useSelector(uiStore, (state) => state.markedMessage);
  const seekUs = useTimeline((state) => state.seekUs);
  const decisions = useDecisions(flight?.sentAtUs ?? null);
  if (flight !== null) {
    const caption = `Selected: ${flight.source} → ${flight.target}, ${messageText(flight.message)}.`;
    return { caption, selected: decisionsAbout(flight, decisions) };
  }
  const exact = seekUs === null ? [] : decisionsAt(seekUs, decisions);
  if (exact.length > 0) {
    return {
      caption: "Highlighted: the rules that decided the selected event.",
      selected: exact.some(isTelling) ? exact.filter(isTelling) : exact,
    };
  }
  const latest = decisions.findLast((each) => isTelling(each) && each.atUs <= (seekUs ?? Infinity));
  if (latest === undefined)
    return {
      caption: "Select a message or an event to see the rule that decided it.",
      selected: [],
    };
  const caption =
    seekUs === null
      ? "Highlighted: the latest decision. Select a message or an event to see its rule."
      : "No rule decided anything at this moment. Highlighted: the decision before it.";
  return { caption, selected: decisionsAt(latest.atUs, decisions).filter(isTelling) };
}

/** Returns the missing rule, and a function that changes it if the cluster allows that. */
function useMissingRule() {
  const { simulation, timeline } = useServices();
  const missingRule = useTimeline(() => simulation?.state.get().missingRule ?? null);
  // A lesson or a challenge depends on the rules with which it began.
  const parameters = new URLSearchParams(location.search);
  const isFixed = ["lesson", "challenge", "exercise"].some((name) => parameters.has(name));
  const change =
    simulation === null || isFixed
      ? null
      : (rule: RemovableRule | null) =>
          void changeMissingRule(simulation, timeline, rule).catch(showError);
  return { missingRule, change };
}

/** Returns true for a rule that the settings for elections have turned off. */
function useIsTurnedOff(name: RuleName): boolean {
  return useTimeline(({ view }) => {
    const rules = electionRulesOf(view);
    if (name === "pre-vote") return !rules.preVote;
    return (name === "check-quorum" || name === "live-leader") && !rules.checkQuorum;
  });
}

interface RuleItemProps extends ReturnType<typeof useMissingRule> {
  readonly name: RuleName;
  readonly decisions: readonly RuleDecision[];
  readonly isMain: boolean;
}

function RuleItem({ name, decisions, isMain, missingRule, change }: RuleItemProps) {
  const { title, text, source } = RAFT_RULES[name];
  const isMissing = useIsTurnedOff(name) || name === missingRule;
  const [isCodeOpen, setCodeOpen] = useState(false);
  const texts = new Map(decisions.map((each) => [each.text, each.effect]));
  return (
    <li
      aria-current={decisions.length > 0 ? "true" : undefined}
      data-main={isMain ? "" : undefined}
    >
      <h4>
        {isMissing ? (
          <>
            <s>{markLiterals(title)}</s> ({name === missingRule ? "missing" : "off"})
          </>
        ) : (
          markLiterals(title)
        )}
      </h4>
      {change === null || !isRemovableRule(name) ? null : (
        <TextButton
          aria-label={`${isMissing ? "Restore" : "Remove"} the rule: ${title}`}
          title={
            isMissing
              ? `Repeats this run on ${FULL_RAFT_NAME}`
              : "Repeats this run on nodes that lack this rule, and only this one"
          }
          onClick={() => change(isMissing ? null : name)}
        >
          {isMissing ? "restore" : "remove"}
        </TextButton>
      )}
      <p>
        {markLiterals(text)} <cite>({source})</cite>
      </p>
      {[...texts].slice(0, SHOWN_PER_RULE_MAX).map(([sentence, effect]) => (
        <p key={sentence} className="decision" data-effect={effect}>
          {markLiterals(sentence)}
        </p>
      ))}
      {isMissing ? null : (
        <RuleCode rule={name} isOpen={isCodeOpen} onToggle={() => setCodeOpen(!isCodeOpen)} />
      )}
    </li>
  );
}

export default function RulesPanel() {
  const { caption, selected } = useSelection();
  const missing = useMissingRule();
  const { simulation } = useServices();
  const main = mainDecision(selected);
  const panel = useRef<HTMLElement>(null);
  const list = useRef<HTMLDivElement>(null);
  useEffect(() => {
    autoScrollTo(panel.current);
  }, []);
  const close = useDismiss(() => openPanelsStore.change({ rulesOpen: false }));
  const mainText = main?.text;
  // Scroll only the list, so that a running cluster does not move the page.
  useEffect(() => {
    // Do not scroll while the pointer is over the list: the user may be about to remove a rule.
    if (mainText === undefined || list.current?.matches(":hover") === true) return;
    const item = list.current?.querySelector<HTMLElement>("[data-main]");
    if (item != null) list.current?.scrollTo({ top: item.offsetTop - 26 });
  }, [mainText]);
  return (
    <Panel
      ref={panel}
      name="rules"
      title="Rules of Raft"
      headerExtra={<TextButton onClick={close}>close</TextButton>}
    >
      <p className="explanation">{caption}</p>
      <div ref={list} className="scrolls" role="group" aria-label="Rules" tabIndex={0}>
        {GROUPS.map((group) => (
          <div key={group}>
            <h3>{markLiterals(group)}</h3>
            <ul>
              {NAMES.filter((name) => RAFT_RULES[name].group === group).map((name) => (
                <RuleItem
                  key={name}
                  name={name}
                  decisions={selected.filter(({ rules }) => rules[0] === name)}
                  isMain={main?.rules[0] === name}
                  {...missing}
                />
              ))}
            </ul>
          </div>
        ))}
        {missing.change === null ? (
          <p className="explanation">
            You can remove a rule in{" "}
            <a href="?simulate&rules">a {simulation === null ? "" : "new "}simulation</a>.
          </p>
        ) : null}
      </div>
    </Panel>
  );
}
