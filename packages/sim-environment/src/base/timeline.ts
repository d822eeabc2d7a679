/**
 * The virtual clock and event queue. Tasks run in order of due time, then in scheduling order.
 * Future tasks are in a heap stored in three arrays. Tasks that are due immediately are common, so
 * they have a separate FIFO queue.
 */

export type Task = () => void;

const INITIAL_CAPACITY = 256;
/** Placeholder for a dequeued task, which lets the task be garbage collected. */
const DONE: Task = () => undefined;

/**
 * A discrete-event scheduler. Like other hot-path objects it is a class: an object literal with a
 * getter would get a new hidden class for each seed, which makes V8 look up its members by name.
 */
export class Timeline {
  /** Number of tasks run so far. */
  stepCount = 0;
  #nowUs = 0;
  #sequence = 0;

  #count = 0;
  #times = new Float64Array(INITIAL_CAPACITY);
  #sequences = new Float64Array(INITIAL_CAPACITY);
  readonly #tasks: Task[] = [];

  /**
   * Queue of tasks that are due now, starting at `#dueHead`. Tasks in the heap that are due at the
   * same time run before these.
   */
  readonly #due: Task[] = [];
  #dueHead = 0;
  #dueEnd = 0;

  /** Returns the virtual time since the start, in microseconds. */
  nowUs(): number {
    return this.#nowUs;
  }

  /** Schedules `task` after a delay. Tasks with the same due time run in scheduling order. */
  after(delayUs: number, task: Task): void {
    if (delayUs <= 0) this.soon(task);
    else this.#push(this.#nowUs + delayUs, task);
  }

  /** Schedules `task` at the current time, after all tasks that are already due. */
  soon(task: Task): void {
    this.#due[this.#dueEnd] = task;
    this.#dueEnd += 1;
  }

  /**
   * Runs the next task. If none is due by `untilUs`, advances the clock to it and returns false.
   */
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
    // Reset the indexes and reuse the array, because truncating it would cost more than running a
    // task.
    if (this.#dueHead === this.#dueEnd) {
      this.#dueHead = 0;
      this.#dueEnd = 0;
    }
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
      // The new task has the highest sequence number, so it moves up the heap only past tasks with
      // a later due time.
      if (times[parent]! <= timeUs) break;
      this.#move(parent, hole);
      hole = parent;
    }
    this.#store(hole, timeUs, this.#sequence, task);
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
      // The heap is 4-ary, which makes it half as deep as a binary heap.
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
    this.#store(hole, timeUs, order, task);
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
    this.#store(to, this.#times[from]!, this.#sequences[from]!, this.#tasks[from]!);
  }

  #store(slot: number, timeUs: number, order: number, task: Task): void {
    this.#times[slot] = timeUs;
    this.#sequences[slot] = order;
    this.#tasks[slot] = task;
  }
}

function isBefore(timeUs: number, order: number, otherUs: number, otherOrder: number): boolean {
  return timeUs < otherUs || (timeUs === otherUs && order < otherOrder);
}
