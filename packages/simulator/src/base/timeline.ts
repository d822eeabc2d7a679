/**
 * Virtual time: tasks ordered by (time, sequence of scheduling). A heap on three arrays, and a
 * queue of its own for what is due now, because many tasks are.
 */
export type Task = () => void;

const FIRST_TASKS = 256;
/** In the place of a task that was taken, so that nothing keeps it in memory. */
const DONE: Task = () => undefined;

/**
 * A class, as is all that every event goes through: of an object literal with a getter the engine
 * would make another shape for each seed, and look up its members by name at every event.
 */
export class Timeline {
  /** Tasks run so far. */
  stepCount = 0;
  #nowUs = 0;
  #sequence = 0;

  #count = 0;
  #times = new Float64Array(FIRST_TASKS);
  #sequences = new Float64Array(FIRST_TASKS);
  readonly #tasks: Task[] = [];

  /** Tasks due now, of which `#dueHead` were taken. Those in the heap with the same time come first. */
  readonly #due: Task[] = [];
  #dueHead = 0;
  #dueEnd = 0;

  /** Virtual microseconds since the start. */
  nowUs(): number {
    return this.#nowUs;
  }

  /** Runs `task` after everything that is due by then and was scheduled before. */
  after(delayUs: number, task: Task): void {
    if (delayUs <= 0) this.soon(task);
    else this.#push(this.#nowUs + delayUs, task);
  }

  /** Runs `task` now, after everything that is already due. */
  soon(task: Task): void {
    this.#due[this.#dueEnd] = task;
    this.#dueEnd += 1;
  }

  /** Runs the next task. False: nothing is left before `untilUs`, which is the time now. */
  step(untilUs: number): boolean {
    const isEmpty = this.#count === 0;
    const nextUs = this.#times[0]!;
    if (this.#dueHead < this.#dueEnd && (isEmpty || nextUs > this.#nowUs)) {
      this.stepCount += 1;
      this.#takeDue()();
      return true;
    }
    if (isEmpty || nextUs > untilUs) {
      this.#nowUs = Math.max(this.#nowUs, untilUs);
      return false;
    }
    this.#nowUs = nextUs;
    this.stepCount += 1;
    this.#pop()();
    return true;
  }

  #takeDue(): Task {
    const task = this.#due[this.#dueHead]!;
    this.#due[this.#dueHead] = DONE;
    this.#dueHead += 1;
    // Begins anew in the same memory: to shorten an array costs more than a task.
    if (this.#dueHead === this.#dueEnd) this.#dueHead = this.#dueEnd = 0;
    return task;
  }

  #push(timeUs: number, task: Task): void {
    this.#sequence += 1;
    let hole = this.#count;
    this.#count += 1;
    if (hole === this.#times.length) this.#grow();
    const times = this.#times;
    while (hole > 0) {
      const parent = (hole - 1) >> 2;
      // The new one has the highest sequence: it rises only past later times.
      if (times[parent]! <= timeUs) break;
      this.#move(parent, hole);
      hole = parent;
    }
    this.#place(hole, timeUs, this.#sequence, task);
  }

  #pop(): Task {
    const top = this.#tasks[0]!;
    this.#count -= 1;
    const count = this.#count;
    const times = this.#times;
    const sequences = this.#sequences;
    const timeUs = times[count]!;
    const order = sequences[count]!;
    const task = this.#tasks[count]!;
    this.#tasks[count] = DONE;
    if (count === 0) return top;
    let hole = 0;
    for (;;) {
      // Four children each: half as deep as with two.
      const first = hole * 4 + 1;
      if (first >= count) break;
      const end = first + 4 < count ? first + 4 : count;
      let child = first;
      for (let other = first + 1; other < end; other += 1) {
        if (isBefore(times[other]!, sequences[other]!, times[child]!, sequences[child]!)) {
          child = other;
        }
      }
      if (!isBefore(times[child]!, sequences[child]!, timeUs, order)) break;
      this.#move(child, hole);
      hole = child;
    }
    this.#place(hole, timeUs, order, task);
    return top;
  }

  #grow(): void {
    const [times, sequences] = [this.#times, this.#sequences];
    this.#times = new Float64Array(times.length * 2);
    this.#times.set(times);
    this.#sequences = new Float64Array(times.length * 2);
    this.#sequences.set(sequences);
  }

  #move(from: number, to: number): void {
    this.#place(to, this.#times[from]!, this.#sequences[from]!, this.#tasks[from]!);
  }

  #place(slot: number, timeUs: number, order: number, task: Task): void {
    this.#times[slot] = timeUs;
    this.#sequences[slot] = order;
    this.#tasks[slot] = task;
  }
}

function isBefore(timeUs: number, order: number, otherUs: number, otherOrder: number): boolean {
  return timeUs < otherUs || (timeUs === otherUs && order < otherOrder);
}
