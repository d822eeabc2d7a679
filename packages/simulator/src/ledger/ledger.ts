/** The state machine of the seeds that test upgrades and divergence, in all its releases. */
import {
  decodeValue,
  defineStateMachine,
  readStateMachineModule,
  type CommandContext,
  type DefinedStateMachine,
  type MigrationContext,
  unwrapMachine,
} from "@raftarium/state-machine";
import type { StateMachine } from "@raftarium/node";
import type { VersionedMachine } from "@raftarium/state-machine/replica";
import {
  editMails,
  migrateMails,
  recordMail,
  type MailCommand,
  type Mails,
} from "./ledger-mails.ts";
import { createNotes, editNotes, editNotesInvalidly, type Notes } from "./ledger-notes.ts";
import { editReminders, migrateReminders, remind } from "./ledger-reminders.ts";
import type { ReminderCommand, Reminders } from "./ledger-reminders.ts";

export interface LedgerRelease {
  /** Version 2 has a migration, which version 3 inherits through a spread. */
  readonly version: number;
  /** If true, `apply` reaches the same states in another way, and words its errors differently. */
  readonly isRefactored: boolean;
  /** A change of `apply` without a new version. Replicas diverge over it only if each of them runs `apply`. */
  readonly bug: "other amount" | "accepts refunds" | "rejects payments" | null;
  readonly migration: "works" | "throws" | "throws for some states" | "differs";
}

/** A negative amount is a refund, which a correct release rejects. */
export interface LedgerCommand {
  readonly id: number;
  readonly amount: number;
}

interface Booking {
  readonly amount: number;
  readonly atMs: number;
}

export interface Ledger {
  bookings: Map<number, Booking>;
  last: Booking | null;
  notes: Notes;
  reminders: Reminders;
  /** Only a ledger that uses jobs has this field. */
  mails?: Mails;
  migrationCount: number;
  /** Only a migration that differs from that of the other releases sets this field. */
  isMarked?: true;
  /** The id of a command that was booked twice. */
  duplicateId?: number;
}

const initial = (): Ledger => ({
  bookings: new Map(),
  last: null,
  notes: createNotes(),
  reminders: { pending: new Map() },
  migrationCount: 0,
});

/**
 * @param isBugTriggered returns false while the environment hides the release's bug
 * @param usesTimers false for a ledger that runs as a byte-level state machine, which has no timers
 */
export function createLedger(
  release: LedgerRelease,
  isBugTriggered: () => boolean,
  usesTimers = false,
  usesJobs = false,
): DefinedStateMachine {
  const { version, isRefactored, migration } = release;
  const apply = (
    state: Ledger,
    command: LedgerCommand | ReminderCommand | MailCommand,
    context: CommandContext,
  ): number | void => {
    if ("reminder" in command) return remind(state.reminders, command, context);
    if ("mail" in command) return recordMail(state.mails!, command, context);
    const { id, amount: given } = command;
    const { timeMs: atMs, random } = context;
    const bug = isBugTriggered() ? release.bug : null;
    const isRefused =
      given < 0 ? bug !== "accepts refunds" : bug === "rejects payments" && given === 1;
    editNotes(state.notes, random);
    if (usesTimers) editReminders(state.reminders, id, context);
    if (usesJobs) editMails((state.mails ??= { pending: new Map() }), id, context);
    if (isRefused) {
      if (random.happens(0.5)) throw new Error(isRefactored ? "refused" : "invalid amount");
      editNotesInvalidly(state.notes, random);
    }
    const amount = bug === "other amount" && given === 1 ? 100 : given;
    if (state.bookings.has(id)) state.duplicateId = id;
    if (isRefactored) {
      state.last = { atMs, amount };
      if (id % 8 === 0) state.bookings = new Map(state.bookings);
      state.bookings.set(id, { ...state.last });
    } else {
      const booking = { amount, atMs };
      state.last = booking;
      state.bookings.set(id, booking);
    }
    return amount;
  };
  const migrate = (state: Ledger, context: MigrationContext): Ledger => {
    migrateReminders(context);
    if (usesJobs) migrateMails(context);
    const fails =
      migration === "throws for some states"
        ? state.bookings.size % 2 === 1
        : migration === "throws";
    if (fails) throw new Error("cannot convert a booking");
    const migrationCount = state.migrationCount + 1;
    return { ...state, migrationCount, ...(migration === "differs" && { isMarked: true }) };
  };
  const first = defineStateMachine({ name: "ledger", initial, apply });
  const second = defineStateMachine({ ...first, version: 2, previous: first, migrate });
  const third = defineStateMachine({ ...second, version: 3, previous: second });
  const exports = { default: [first, second, third][version - 1] };
  return readStateMachineModule(exports, "the ledger").create({
    id: 0,
    dataDir: "",
  }) as DefinedStateMachine;
}

export function readLedger(machine: StateMachine): Ledger {
  return decodeValue(machine.query(new Uint8Array())) as Ledger;
}

/** Returns a text that is equal for equal states, without using the hash that is under test. */
export function ledgerText(machine: StateMachine): string {
  const { bookings, migrationCount, isMarked } = readLedger(machine);
  const rows = Array.from(bookings, ([id, { amount, atMs }]) => `${id} ${amount} ${atMs}`);
  const defined = unwrapMachine(machine) as VersionedMachine;
  const timers = defined
    .timers()
    .earliest(Infinity)
    .map((timer) => JSON.stringify(timer));
  return [defined.versions.current(), migrationCount, isMarked, ...rows, ...timers].join();
}
