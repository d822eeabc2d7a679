/** Lists all lessons in the order in which the web UI offers them. */
import type { Lesson } from "../lesson.ts";
import { consensusLesson } from "./consensus.ts";
import { staleLeaderLesson } from "./deposed-leader.ts";
import { locksLesson } from "./expired-lock.ts";
import { figure8Lesson } from "./figure-8.ts";
import { leaderLesson } from "./leader.ts";
import { leaderElectionLesson } from "./leader-failure.ts";
import { logMatchingLesson } from "./log-matching.ts";
import { logRepairLesson } from "./log-repair.ts";
import { logReplicationLesson } from "./log-replication.ts";
import { membershipLesson } from "./membership.ts";
import { partitionLesson } from "./partition.ts";
import { preVoteLesson } from "./pre-vote.ts";
import { quorumLesson } from "./quorum.ts";
import { sitesLesson } from "./sites.ts";
import { snapshotsLesson } from "./snapshots.ts";
import { splitVoteLesson } from "./split-vote.ts";
import { staleReadsLesson } from "./stale-reads.ts";
import { unknownOutcomeLesson } from "./unknown-outcome.ts";
import { watchesLesson } from "./watches.ts";

export const LESSONS: readonly Lesson[] = [
  consensusLesson,
  leaderLesson,
  logReplicationLesson,
  quorumLesson,
  leaderElectionLesson,
  splitVoteLesson,
  partitionLesson,
  staleLeaderLesson,
  logRepairLesson,
  logMatchingLesson,
  figure8Lesson,
  preVoteLesson,
  staleReadsLesson,
  snapshotsLesson,
  membershipLesson,
  sitesLesson,
  unknownOutcomeLesson,
  watchesLesson,
  locksLesson,
];
