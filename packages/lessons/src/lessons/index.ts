/** Lists all lessons in the order in which the web UI offers them. */
import type { Lesson } from "../lesson.ts";
import { aCrashedLeader } from "./a-crashed-leader.ts";
import { aLeader } from "./a-leader.ts";
import { aSnapshot } from "./a-snapshot.ts";
import { aLockThatExpired } from "./a-lock-that-expired.ts";
import { aStaleRead } from "./a-stale-read.ts";
import { aWrite } from "./a-write.ts";
import { askFirst } from "./ask-first.ts";
import { figure8 } from "./figure-8.ts";
import { howMany } from "./how-many.ts";
import { logRepair } from "./log-repair.ts";
import { missingNothing } from "./missing-nothing.ts";
import { newMembers } from "./new-members.ts";
import { noAnswer } from "./no-answer.ts";
import { splitVote } from "./split-vote.ts";
import { twoLeaders } from "./two-leaders.ts";
import { twoSides } from "./two-sides.ts";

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
