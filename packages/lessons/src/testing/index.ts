/** Test helpers that run lessons in the simulator with 'Do it for me'. */
export { playLesson, type PlayedStep } from "./play.ts";
