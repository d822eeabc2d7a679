/** Test helpers that run lessons in the simulator with 'Do it for me'. */
export { playLesson, type Played } from "./play.ts";
