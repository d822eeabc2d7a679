/** Lists all lessons in the order in which the web UI offers them. */
import type { Lesson } from "../lesson.ts";
import { aCrashedLeader } from "./leader-failure.ts";
import { aLeader } from "./leader.ts";
import { aSnapshot } from "./snapshots.ts";
import { aLockThatExpired } from "./expired-lock.ts";
import { aStaleRead } from "./stale-reads.ts";
import { aWrite } from "./log-replication.ts";
import { askFirst } from "./pre-vote.ts";
import { figure8 } from "./figure-8.ts";
import { howMany } from "./quorum.ts";
import { logRepair } from "./log-repair.ts";
import { missingNothing } from "./watches.ts";
import { newMembers } from "./membership.ts";
import { noAnswer } from "./unknown-outcome.ts";
import { splitVote } from "./split-vote.ts";
import { twoLeaders } from "./deposed-leader.ts";
import { twoSides } from "./partition.ts";

export const LESSONS: readonly Lesson[] = [
  aLeader,
  aWrite,
  howMany,
  aCrashedLeader,
  splitVote,
  twoSides,
  twoLeaders,
  logRepair,
  figure8,
  askFirst,
  aStaleRead,
  aSnapshot,
  newMembers,
  noAnswer,
  missingNothing,
  aLockThatExpired,
];
