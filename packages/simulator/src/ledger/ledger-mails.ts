/**
 * The part of the ledger that uses jobs. It mirrors them in the state, so it notices a job whose command
 * is applied twice, or after the job was canceled or replaced. A lost job stays in the mirror.
 */
import type { CommandContext, MigrationContext } from "@raftarium/state-machine";

export interface Mails {
  /** The id of the command that has enqueued each key's job. */
  readonly pending: Map<string, number>;
  /** The first violation that a command has found. */
  violation?: string;
}

export interface MailCommand {
  /** A handler may complete its job with a `bounce`, which throws until its `afterMs`. */
  readonly type: (typeof MAIL_TYPES)[number] | "bounce";
  readonly id: number;
  readonly mail: string;
  readonly afterMs?: number;
}

export const MAIL_TYPES = ["receipt", "invoice"] as const;
/** Few keys make commands replace and cancel jobs whose handlers are running. */
const KEY_COUNT = 5;

/** Enqueues or cancels a job, as the id of a client's command determines. */
export function editMails({ pending }: Mails, id: number, context: CommandContext): void {
  const mail = `mail ${id % KEY_COUNT}`;
  if (id % 7 === 0) {
    context.cancel(mail);
    pending.delete(mail);
  } else {
    const job = { type: MAIL_TYPES[id % MAIL_TYPES.length], id, mail };
    try {
      context.enqueue(mail, job);
    } catch {
      // A bounce that has thrown holds the key as a timer.
      context.cancel(mail);
      context.enqueue(mail, job);
    }
    pending.set(mail, id);
  }
}

/** Gives each pending job the other type, which must keep its attempts. */
export function migrateMails({ jobs, enqueue }: MigrationContext): void {
  for (const { key, command } of jobs()) {
    const job = command as MailCommand;
    enqueue(key, { ...job, type: MAIL_TYPES.find((type) => type !== job.type) });
  }
}

export function recordMail(
  mails: Mails,
  { id, mail, afterMs = 0 }: MailCommand,
  { timeMs }: CommandContext,
): void {
  if (timeMs < afterMs) throw new Error("this bounce fails at first");
  if (mails.pending.get(mail) === id) mails.pending.delete(mail);
  else
    mails.violation ??= `the job of command ${id} was applied twice, or after it was canceled or replaced`;
}
