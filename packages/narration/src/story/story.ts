/**
 * The story of a run: one line for each election, fault, catch-up and membership change, and one
 * for each period of load. Lines are revised as observations arrive, and their revisions are kept,
 * so that a past moment shows only what was known then. The lines of single requests are derived
 * from the view instead (request-line.ts).
 */
import {
  corroborate,
  joinTapes,
  isCampaigning,
  isFromWebUi,
  isParticipating,
  PREPARATORY_REQUESTS,
  type ClusterView,
  type Observation,
  type RequestView,
  type TapeModel,
} from "@raftarium/observer";
import { richText, strong } from "../spans.ts";
import { CatchUpLines } from "./catch-ups.ts";
import { ElectionLines, victoryTitle, withCampaignState, withLateVotes } from "./elections.ts";
import { FaultLines, withRestartState } from "./faults.ts";
import type { StoryLine } from "./line.ts";
import { LoadLines, isHousekeeping, type RequestCount } from "./load.ts";
import { LockLines } from "./locks.ts";
import { MembershipLines } from "./membership.ts";
import { TimerLines } from "./timers.ts";

/** A moment shows its newest lines, and the story keeps those of earlier moments too. */
const SHOWN_LINES_MAX = 500;
const LINES_MAX = 20_000;
const REVISIONS_MAX = 200;

const PREPARATORY = new Set(Object.values(PREPARATORY_REQUESTS));

const OMISSION: Omit<StoryLine, "atUs"> = {
  id: "omission",
  topic: "omission",
  title: richText`Some earlier lines are missing. All events has more.`,
  steps: [],
};

/** The part of a period's story that a recording keeps, so that a new tab need not replay it. */
export interface StoryDigest {
  readonly lines: readonly StoryLine[];
  readonly requests: readonly RequestCount[];
  /** True if no line, except those of load, needs the period. Omitted by versions up to 0.16.0. */
  readonly isQuiet?: boolean;
}

interface EarlierPeriod {
  readonly toUs: number;
  readonly tape: TapeModel;
  readonly story?: StoryDigest;
}

interface Revision {
  readonly sinceUs: number;
  readonly line: StoryLine;
}

export class Story {
  readonly #revisions = new Map<string, Revision[]>();
  readonly #load = new LoadLines();
  readonly #membership = new MembershipLines();
  readonly #catchUps = new CatchUpLines();
  readonly #sources = [
    new FaultLines(),
    new ElectionLines(),
    this.#catchUps,
    new LockLines(),
    new TimerLines(),
    this.#membership,
    this.#load,
  ];
  #timeUs = 0;

  /** @param before the earlier periods, whose observations are not taken, oldest first. */
  constructor(before: readonly EarlierPeriod[] = []) {
    const lines = [
      ...victoriesOf(joinTapes(before.map(({ tape }) => tape))),
      ...before
        .flatMap(({ story, tape }) => story?.lines ?? crashesOf(tape))
        .map((line, at) => ({ ...line, id: `earlier ${at}` })),
      ...before
        .flatMap(({ story }) => story?.requests ?? [])
        .flatMap((count) => this.#load.takeCount(count) ?? []),
      ...before.slice(-1).map(({ toUs }) => ({ ...OMISSION, atUs: toUs })),
    ];
    for (const line of lines.toSorted((a, b) => a.atUs - b.atUs)) this.#revise(line, line.atUs);
  }

  digest(): StoryDigest {
    const lines = [...this.#revisions.values()].map((all) => all.at(-1)!.line);
    return {
      // Recordings outlive releases, so they keep only the text.
      lines: lines
        .filter(({ topic }) => ["fault", "membership", "violation"].includes(topic))
        .map(({ replay: _replay, restart: _restart, ...text }) => text),
      requests: this.#load.bursts,
      // A membership change has no line in either period if it commits in the next one.
      isQuiet: lines.every(({ topic }) => topic === "load") && !this.#membership.hasSeenChange,
    };
  }

  /** Returns true if a line is open, so that the observations after this view may complete it. */
  isUnfinished({ nodes }: ClusterView): boolean {
    const isChanging = nodes.some(
      (node) => node.health === "starting" || (isParticipating(node) && isCampaigning(node)),
    );
    return isChanging || this.#catchUps.isOpen;
  }

  /** Passes over a period whose requests and log entries are not taken. */
  passOver(requests: readonly RequestCount[] = []): void {
    this.#catchUps.abandon();
    for (const count of requests) {
      const line = this.#load.takeCount(count);
      if (line !== null) this.#revise(line, line.atUs);
    }
  }

  /** @param viewBefore returns the view before the observation. Few observations need it. */
  take(observation: Observation, viewBefore: () => ClusterView): void {
    this.#timeUs = Math.max(this.#timeUs, observation.timeUs);
    if (observation.body.kind.startsWith("message-")) return;
    const checked = corroborate(observation, viewBefore);
    for (const source of this.#sources) {
      const taken = source.take(checked, viewBefore);
      if (taken !== null) for (const line of [taken].flat()) this.#revise(line, this.#timeUs);
    }
  }

  /** Returns the lines as they were at the view's time, newest first. */
  linesAt(view: ClusterView): readonly StoryLine[] {
    return [...this.#revisions.values()]
      .flatMap((all) => all.findLast(({ sinceUs }) => sinceUs <= view.timeUs)?.line ?? [])
      .slice(-SHOWN_LINES_MAX)
      .map((line) =>
        line.topic === "campaign" ? withCampaignState(line, view) : withLateVotes(line, view),
      )
      .map((line) => withRestartState(line, view))
      .toReversed()
      .toSorted((a, b) => b.atUs - a.atUs);
  }

  /** Returns the view's requests that get a line of their own. */
  listedRequests(view: ClusterView): readonly RequestView[] {
    return [...view.requests.values()].filter((request) => {
      if (request.description === "" || isHousekeeping(request)) return false;
      const isAuxiliary =
        PREPARATORY.has(request.description) || this.#membership.hasEntry(request.index);
      if (request.outcome === "ok" && isAuxiliary) return false;
      return isFromWebUi(request) || !this.#load.hasCounted(request, view.timeUs);
    });
  }

  #revise(line: StoryLine, sinceUs: number): void {
    let revisions = this.#revisions.get(line.id) ?? [];
    // Only a count is revised this often. Its past values become coarser.
    if (revisions.length >= REVISIONS_MAX) revisions = revisions.filter((_, at) => at % 2 === 0);
    revisions.push({ sinceUs, line });
    this.#revisions.set(line.id, revisions);
    if (this.#revisions.size > LINES_MAX)
      this.#revisions.delete(this.#revisions.keys().next().value!);
  }
}

function victoriesOf({ bands }: TapeModel): readonly StoryLine[] {
  // A term has several bands if its leader was paused and resumed.
  return bands
    .filter((band) => band === bands.find(({ term }) => term === band.term))
    .map(({ fromUs: atUs, leaderId, term }) => ({
      id: `term ${term}`,
      topic: "election",
      atUs,
      title: victoryTitle(leaderId, term),
      steps: [],
    }));
}

function crashesOf({ kills }: TapeModel): readonly Omit<StoryLine, "id">[] {
  return kills.map(({ atUs, nodeId }) => ({
    topic: "fault",
    atUs,
    title: [strong(`Node ${nodeId} crashed`)],
    steps: [],
  }));
}
