/** Turns observations and cluster views into English text for the web UI and for traces. */

export { createFeed, type FeedLine } from "./feed.ts";
export { Story, type StoryDigest } from "./story/story.ts";
export { sentences, type ReplaySubject, type StoryLine } from "./story/line.ts";
export * from "./story/request-line.ts";
export { describeObservation } from "./describe.ts";
export { commandText, requestText } from "./describe-requests.ts";
export { plainTerm, richText, strong, spansToText, type TextSpan } from "./spans.ts";
export { messageName, messageText } from "./describe-messages.ts";
export { invariantName } from "./invariant-names.ts";
export { formatPendingEvent, messageStepName } from "./due-text.ts";
export { describeNextEvent, StepReport } from "./step-report.ts";
export { isFromWebUi } from "@raftarium/observer";
export { formatDiagnosis } from "./format-diagnosis.ts";
export {
  findQueueReader,
  isLeaseMaintenance,
  clientName,
  contenderName,
  isLongLived,
  leaseHolderOf,
  programKey,
  programName,
  programsOf,
  type ClientProgram,
  type ProgramName,
} from "./programs.ts";
export { headlineOf, clusterSummaryOf } from "./cluster-summary.ts";
export { describeTimeouts, resolveTiming } from "./timeouts.ts";
export * from "./format.ts";
export * from "./outages.ts";
export { muteOldMarks } from "./marks/age.ts";
export { electionMarkOf } from "./marks/election.ts";
export { tallyOf, type Mark, type Tally } from "./marks/mark.ts";
export * from "./marks/outcomes.ts";
export type { FollowedRead } from "./marks/read.ts";
export * from "./describe-batches.ts";
