/** Test helpers that run lessons in the simulator as a user would. */
export { playLesson, type PlayedStep } from "./play.ts";
export { Student } from "./student.ts";
