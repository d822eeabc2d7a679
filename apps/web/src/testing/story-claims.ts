/** Checks each sentence of a line of 'What happened' against the truth, as claims.ts does. */
import { spansToText, type RequestLine, type StoryLine } from "@raftarium/narration";
import { checkSentence, fact, noClaim, numbersIn, statusOf } from "./claims.ts";
import type { Check, SentenceChecks, TrueClusterState } from "./claims.ts";
import {
  DIAGNOSIS_CLAIMS,
  prospectClaims,
  servingClaims,
  wasRefused,
} from "./explanation-claims.ts";
import { reportedIndexOf } from "./stage-claims.ts";

/** Returns a check that holds for each node that the pattern's first group lists. */
function each(check: Check): Check {
  return (world, _, found) => numbersIn(found[0]).every((id) => check(world, id, found));
}

function someFact(pattern: (nodeId: number, found: readonly string[]) => string): Check {
  return ({ truth }, nodeId, found) => {
    const expression = new RegExp(pattern(nodeId, found));
    return [...truth.facts].some((known) => expression.test(known));
  };
}

const hasCampaigned = someFact((id) => `^${id} is (pre-)?candidate`);
const hasLed = someFact((id) => `^${id} is leader`);

const STEP_DOWN_CLAIMS: SentenceChecks = [
  [
    /^Node (\d+) stepped down: node (\d+) had the higher term (\d+)$/,
    fact("$1 was deposed by $2 in $3"),
  ],
  [
    /^Node (\d+) stepped down: nodes? (.*) started term (\d+), and node (\d+) passed it on$/,
    ({ truth: { facts } }, _, [id, starters, term, sender]) =>
      facts.has(`${id} was deposed by ${sender} in ${term}`) &&
      !facts.has(`${sender} is candidate in ${term}`) &&
      numbersIn(starters).every((starter) => facts.has(`${starter} is candidate in ${term}`)),
  ],
  [/^Node (\d+) stepped down/, fact("$1 stepped down")],
  [/^Node (\d+) (?:had won|led) term (\d+)/, fact("$1 is leader in $2")],
  [/^Node (\d+) had raised its term to (\d+) by campaigning$/, fact("$1 is candidate in $2")],
];

const SNAPSHOT_CLAIMS: SentenceChecks = [
  [
    /^Node (\d+) took a snapshot through entry (\d+)$/,
    (...args) => fact("$1 snapshot")(...args) && fact("$1 compacted $2")(...args),
  ],
  [/^It saved its state machine|^As a leader, it must send the snapshot/, noClaim],
];

function clusterClaims(title: string): SentenceChecks {
  const [subjectId = 0, term] = numbersIn(title);
  const voted = fact(`$0 voted for ${subjectId} in ${term}`);
  return [
    [/^Node (\d+) won term (\d+)$/, fact("$1 is leader in $2")],
    [/^It won with votes from nodes? (.*)$/, each(voted)],
    [
      /^Nodes? (.*) voted for it, which gave it (\d+) votes(?:, including its own)?$/,
      (world, _, found) =>
        each(voted)(world, 0, found) &&
        world.truth.facts.has(`${subjectId} won ${term} with ${found[1]}`),
    ],
    [/^Nodes? (.*) voted for it too$/, each(voted)],
    [
      /^Terms? (\d+)(?: to (\d+))? had no winner in time(?:: nodes (.*) split the vote)?$/,
      ({ truth: { facts } }, _, [first, last = first, rivals]) => {
        // The facts are in the order of time. A paused candidate may still win an old term later.
        const won = [...facts].flatMap((known) => numbersIn(/is leader in (\d+)/.exec(known)?.[1]));
        return (
          Number(last) + 1 === term &&
          won.slice(0, won.indexOf(term)).every((other) => other < Number(first) || other > term) &&
          numbersIn(rivals).every((id) => facts.has(`${id} voted for ${id} in ${last}`))
        );
      },
    ],
    [/^It needed only its own vote$/, fact(`${subjectId} proposed voter ${subjectId}`)],
    [/^(Nodes? .* refused, because .*)$/, (world, _, found) => wasRefused(world, subjectId, found)],
    [/stopped hearing from node (\d+)/, someFact((_, [id]) => `^${subjectId} follows ${id} `)],
    [/knew no leader/, someFact(() => `^${subjectId} follows null`)],
    [/granted node (\d+) a PreVote.* term (\d+)$/, fact("$1 voted for $1 in $2")],
    [/^Nodes? (.*) campaigned (?:too|without winning(?:, \d+ times)?)$/, each(hasCampaigned)],
    [
      /^Nodes? (.*) (?:is a candidate|are candidates) for term (\d+)$/,
      each(({ running }, id, [, of]) =>
        running.some(
          (node) => node.id === id && node.role === "candidate" && node.term === Number(of),
        ),
      ),
    ],
    [
      /^Nodes? (.*) (?:is|are) campaigning( without a majority)?$/,
      each((world, id, [, minority]) => {
        const own = world.running.find((node) => node.id === id);
        const reached = world.running.filter((node) => world.areConnected(id, node.id));
        // The nodes may disagree about the configuration during a membership change.
        const lacksMajority = [...world.truth.statuses.values()]
          .flatMap(({ configuration }) => [configuration.voters, configuration.votersOutgoing])
          .some(
            (set) =>
              set.length > 0 &&
              2 * reached.filter((node) => set.includes(node.id)).length <= set.length,
          );
        return (
          own?.role.endsWith("candidate") === true && (minority === undefined || lacksMajority)
        );
      }),
    ],
    [/^Node (\d+) accepted node (\d+) as the leader of term (\d+)$/, fact("$1 follows $2 in $3")],
    [/^Node (\d+) crashed as the leader$/, fact("$1 crash as leader")],
    [/^Node (\d+) was paused as the leader$/, fact("$1 pause as leader")],
    [/^Node (\d+) (?:crashed|was killed)/, fact("$1 crash")],
    [/^Node (\d+) was paused/, fact("$1 pause")],
    [/^Node (\d+) was resumed/, fact("$1 resume")],
    [/^Node (\d+) (?:(?:was )?restarted|began to restart)/, fact("$1 restart")],
    [
      /^Node (\d+) caught up to entry (\d+)(?: by snapshot)?$/,
      each(({ truth }, id, [, index]) => truth.statuses.get(id)!.appliedIndex >= Number(index)),
    ],
    [/^It discarded its own entries from index (\d+)/, fact(`${subjectId} lost $1`)],
    [/^It received a snapshot through index (\d+)/, fact(`${subjectId} has snapshot $1`)],
    [
      /^Nodes? (.*) became (?:a )?(voter|learner)s?$/,
      each(someFact((id, [, kind]) => `committed .*${kind}s? [\\d, ]*\\b${id}\\b`)),
    ],
    [/^Entry \d+ was committed with (.*)$/, someFact((_, [members]) => ` committed ${members}$`)],
    [
      /^(\d+) requests? from other clients$/,
      // A leader appends each write of the load. The test itself only adds requests for a session.
      ({ truth, requests }, _, [count]) => {
        const excess = Number(count) - truth.entriesContaining("load-").length;
        return excess <= requests.filter(({ isRetried }) => isRetried).length;
      },
    ],
    [/^It received and applied|^The next election timeout|^Elections now run/, noClaim],
    [/^Node (\d+) bridges the partition$/, someFact((_, [id]) => ` committed .*\\b${id}\\b`)],
    [/cut off from all others$|^The network was split|links? .*(?:cut|healed)/, noClaim],
    [
      /^No candidate can get (\d+) votes$/,
      (world, _, [needed]) =>
        Number(needed) ===
        Math.floor(statusOf(world, subjectId).configuration.voters.length / 2) + 1,
    ],
    [
      /^It still has entry (\d+), but cannot apply it/,
      (world, _, [index]) =>
        world.truth.disksWith(Number(index)).includes(subjectId) &&
        reportedIndexOf(world, subjectId, "commitIndex") < Number(index),
    ],
  ];
}

/** Returns the entries that contain a request's value, which the test never uses twice. */
export function entriesOf(
  { truth }: TrueClusterState,
  { subject, write }: RequestLine,
): Record<"all" | "committed" | "open", readonly { index: number; term: number }[]> {
  const all = write ? truth.entriesContaining(subject.split(" = ")[1]!) : [];
  const committed = all.filter(({ index, term }) => truth.committedTerms.get(index) === term);
  return { all, committed, open: all.filter(({ index }) => !truth.committedTerms.has(index)) };
}

function isCommittedIndirectly(committed: ReturnType<typeof entriesOf>["committed"]): Check {
  return (...args) => {
    const [, at, ownTerm] = args[2].map(Number);
    return (
      committed.some(({ index, term }) => index < at! && term < ownTerm!) &&
      args[0].truth.committedTerms.get(at!) === ownTerm &&
      fact("$1 is leader in $3")(...args)
    );
  };
}

function requestClaims(world: TrueClusterState, line: RequestLine): SentenceChecks {
  const { truth } = world;
  const { all, committed, open } = entriesOf(world, line);
  const hasStored = (entries: typeof all): Check =>
    each((_, id) => entries.some(({ index, term }) => truth.hasStored(id, index, term)));
  const leaderId = /Node (\d+) committed it/.exec(line.steps.join())?.[1];
  const commits = [...truth.commits].filter(
    ([key]) =>
      key.startsWith(`${leaderId} `) && numbersIn(key)[1]! >= (committed[0]?.index ?? Infinity),
  );
  return [
    [/^Committed$/, () => committed.length > 0],
    [
      /^Overwritten$|so it did not take effect$/,
      () => all.length > 0 && committed.length + open.length === 0,
    ],
    [/^Failed$|^Nothing was changed$/, () => committed.length === 0],
    [
      /^Node (\d+) appended it (?:again )?as entry (\d+) in term (\d+)$/,
      (_, __, [id, index, term]) =>
        truth.facts.has(`${id} is leader in ${term}`) &&
        all.some((entry) => entry.index === Number(index) && entry.term === Number(term)),
    ],
    [
      /^A newer leader committed another entry at index (\d+)$/,
      (_, __, [at]) =>
        all.some(
          ({ index, term }) =>
            index === Number(at) && (truth.committedTerms.get(index) ?? term) !== term,
        ),
    ],
    [
      /^A majority stored it: nodes? (.*)$/,
      (_, __, found) =>
        hasStored(committed)(world, 0, found) &&
        commits.some(([, shares]) =>
          shares.some(({ voters }) => voters > 0 && 2 * numbersIn(found[0]).length > voters),
        ),
    ],
    [/^Node \d+ committed it$/, () => commits.length > 0],
    [
      /^Node (\d+) committed it as the leader of term (\d+)$/,
      (...args) => commits.length > 0 && fact("$1 is leader in $2")(...args),
    ],
    [
      /^Node (\d+) committed it by committing entry (\d+), from its own term (\d+)$/,
      isCommittedIndirectly(committed),
    ],
    [
      /^Entry (\d+) was committed too, but it was skipped as a duplicate$/,
      (_, __, [at]) =>
        committed.some(({ index }) => index === Number(at)) &&
        committed.some(({ index }) => index < Number(at)),
    ],
    [
      /^Entry (\d+) was committed$/,
      (_, __, [at]) => committed.some(({ index }) => index === Number(at)),
    ],
    [
      /^It is stored (?:only )?on nodes? (.*)$/,
      (_, __, found) =>
        hasStored(all)(world, 0, found) &&
        // A node that is not named may have stored the entry only since its last report.
        world.running.every(({ id }) => {
          const { index, term } = all.at(-1)!;
          const before = world.recent.get(id);
          const hadIt =
            before?.lastTerm === term &&
            before.durableIndex >= index &&
            truth.statuses.get(id)!.lastTerm === term;
          return !hadIt || numbersIn(found[0]).includes(id);
        }),
    ],
    [
      /^No commit has been seen|nothing is committed at index/,
      () =>
        committed.every(({ index }) =>
          world.running.every(({ id }) => (world.recent.get(id)?.commitIndex ?? 0) < index),
        ),
    ],
    [
      /^The write's entry can no longer commit/,
      () => all.every(({ index, term }) => (truth.committedTerms.get(index) ?? term) !== term),
    ],
    [/^It was seen in no log/, () => all.length === 0],
    [/^Node \d+ forwarded it to node (\d+)$/, each(hasLed)],
    [
      /^The leader waits until (\d+) of (\d+)/,
      (_, __, [needed, of]) =>
        Number(needed) === Math.floor(Number(of) / 2) + 1 &&
        world.running.some(
          ({ role, configuration: { voters, votersOutgoing } }) =>
            role === "leader" && [voters.length, votersOutgoing.length].includes(Number(of)),
        ),
    ],
    // These sentences repeat what the client knows, or say that something is not known.
    [/^(?:Waiting|Unknown|Answered)$|^No node has reported|^Another attempt/, noClaim],
    ...prospectClaims(all),
    ...servingClaims(world, line.id),
    // A failed request's note begins with the error that the client received.
    [/^(.*)$/, (_, __, [text]) => line.outcome === "failed" && line.note!.startsWith(text!)],
  ];
}

/** Returns the sentences of a line that are false or that no claim covers. */
export function problemsOf(
  world: TrueClusterState,
  line: StoryLine | RequestLine,
): readonly string[] {
  const title = spansToText(line.title);
  const claims = [
    ...DIAGNOSIS_CLAIMS,
    ...STEP_DOWN_CLAIMS,
    ...SNAPSHOT_CLAIMS,
    ...("outcome" in line ? requestClaims(world, line) : clusterClaims(title)),
  ];
  return [title, ...line.steps, line.summary ?? "", line.note ?? "", line.caveat ?? ""]
    .flatMap((text) => text.split(/\.(?: |$)/))
    .flatMap((sentence) => {
      const verdict = sentence === "" ? null : checkSentence(claims, sentence, world, 0);
      return verdict === null ? [] : `${verdict} in the line ${line.id} (${title}): ${sentence}`;
    });
}
