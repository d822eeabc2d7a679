/** Test helpers that take lessons in the simulator. */
export { playLesson, type PlayedStep } from "./play.ts";
export { Student } from "./student.ts";
