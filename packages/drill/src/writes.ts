/** Checks a client's writes for two hazards: a write without its lock, and a repeated write. */
import { dropOldest, type ClientEventOf } from "@raftarium/observer";
import { SECOND_US, formatUsAsSeconds, type Defect, type Moment } from "./concern.ts";
import { rangeContainsKey, keyText, rangesOverlap, parentKeyPatternOf, rangeText } from "./keys.ts";
import type { KeyRegistration } from "./lease-records.ts";
import type { WriteSample } from "./write-rate.ts";

type Write = ClientEventOf<"write">;

const DIGESTS_MAX = 512;
const PATTERNS_MAX = 256;
const TIMES_MAX = 4096;
/** An identical request counts as a retry if it follows the lost response within this time. */
const RETRY_US_MAX = 30 * SECOND_US;
/**
 * The client's next write is added to the evidence if it follows a repeated write within this time.
 */
const FOLLOW_UP_US = SECOND_US;

function writeText({ changes }: Write): string {
  const shown = changes
    .slice(0, 3)
    .map((each) => `${each.deletes ? "delete" : "put"} ${rangeText(each)}`);
  return `${shown.join(", ")}${changes.length > shown.length ? ", …" : ""}`;
}

export class WriteTracker {
  writeCount = 0;
  /** The time of the last transaction that changed a key without a lease. */
  transactionAtUs = -Infinity;
  /** The time of the last write whose response was lost. */
  lostAtUs = -Infinity;
  readonly #timesUs: number[] = [];
  readonly #digests = new Set<string>();
  /** For each pattern of written keys, the locks that the client held at every such write. */
  readonly #guards = new Map<string, ReadonlySet<string>>();
  #lost: { readonly write: Write; readonly atUs: number } | null = null;
  #repeat: { readonly defect: Defect; readonly at: Moment } | null = null;
  #gapAtUs = -Infinity;
  readonly #report: (subject: string, defect: Defect) => void;

  constructor(report: (subject: string, defect: Defect) => void) {
    this.#report = report;
  }

  /** @param registrations the client's leased keys before this write. */
  wrote(write: Write, registrations: readonly KeyRegistration[], now: Moment): void {
    this.writeCount += 1;
    if (this.#timesUs.push(now.atUs) > TIMES_MAX) this.#timesUs.shift();
    // Writes to leased keys register the client or acquire a lock, and are safe to repeat.
    const isData =
      write.changes.length > 0 &&
      write.changes.every((change) => {
        return (
          change.leaseId === "" && !registrations.some(({ key }) => rangeContainsKey(change, key))
        );
      });
    if (this.#repeat !== null && write.changes.length > 0) {
      this.#reportRepeat(`Its next write was ${writeText(write)} at revision ${write.revision}.`);
    }
    this.#checkRepeat(write, now);
    if (isData) this.#checkLock(write, registrations, now);
    if (isData && write.method === "txn") this.transactionAtUs = now.atUs;
    if (write.response === "lost") {
      this.lostAtUs = now.atUs;
      // A client that has sent the same request before sends it routinely.
      const isUnique = !write.inSession && !this.#digests.has(write.digest);
      if (isData && isUnique && write.method === "txn") this.#lost = { write, atUs: now.atUs };
    }
    this.#digests.delete(write.digest);
    this.#digests.add(write.digest);
    dropOldest(this.#digests, DIGESTS_MAX);
  }

  /** Records that writes or lease calls were not reported. */
  gap(now: Moment): void {
    this.#gapAtUs = now.atUs;
  }

  /** Returns the writes of a period, or null if some of them are not known. */
  sample(fromUs: number, toUs: number): WriteSample | null {
    const timesUs = this.#timesUs.filter((atUs) => atUs >= fromUs && atUs < toUs);
    if (this.#gapAtUs >= fromUs || timesUs.length === TIMES_MAX) return null;
    return { durationUs: toUs - fromUs, timesUs };
  }

  advance(now: Moment): void {
    if (this.#repeat === null || now.clockUs - this.#repeat.at.clockUs < FOLLOW_UP_US) return;
    this.#reportRepeat(`It wrote nothing else in the next ${formatUsAsSeconds(FOLLOW_UP_US)}.`);
  }

  /** True while a repeated write waits for the rest of its evidence. */
  get hasPendingReport(): boolean {
    return this.#repeat !== null;
  }

  #checkRepeat(write: Write, now: Moment): void {
    const lost = this.#lost;
    if (lost === null || lost.write.digest !== write.digest) return;
    this.#lost = null;
    const waitedUs = now.atUs - lost.atUs;
    if (waitedUs > RETRY_US_MAX) return;
    const isAppliedTwice = write.changes.length > 0;
    const what = writeText(lost.write);
    const defect: Defect = {
      kind: "write-repeated",
      summary: isAppliedTwice
        ? `a transaction (${what}) was sent again and applied twice`
        : `a transaction (${what}) was sent again and reported as failed, although it had committed`,
      evidence: [
        `The transaction committed at revision ${lost.write.revision}, and its response was lost.`,
        `The program sent the same request ${formatUsAsSeconds(waitedUs)} later.`,
        isAppliedTwice
          ? `The repeat committed at revision ${write.revision}.`
          : "The repeat changed nothing, because the first attempt had already taken effect.",
      ],
      atUs: now.atUs,
      waitedUs,
    };
    this.#repeat = { defect, at: now };
  }

  #reportRepeat(followUp: string): void {
    const { defect } = this.#repeat!;
    this.#repeat = null;
    this.#report("", { ...defect, evidence: [...defect.evidence, followUp] });
  }

  #checkLock(write: Write, registrations: readonly KeyRegistration[], now: Moment): void {
    const locks = registrations.filter(({ lock, isWaiting, isReleased }) => {
      return lock !== null && !isWaiting && !isReleased;
    });
    // A delete is usually the cleanup of a leader that steps down.
    for (const { key } of write.changes.filter(({ deletes }) => !deletes)) {
      const pattern = parentKeyPatternOf(key);
      const guards = this.#guards.get(pattern);
      const guarding = locks.filter(({ lock }) => guards?.has(lock!.key) ?? true);
      const held = guards === undefined ? guarding.filter(({ lost }) => lost === null) : guarding;
      this.#guards.set(pattern, new Set(held.map(({ lock }) => lock!.key)));
      dropOldest(this.#guards, PATTERNS_MAX);
      const lost = held[0];
      if (lost === undefined || held.some((each) => each.lost === null)) continue;
      // A comparison of the written key is a compare-and-swap, which is safe without the lock.
      const isFenced = write.compared.some(
        (it) => rangesOverlap(it, lost.lock!) || rangeContainsKey(it, key),
      );
      if (!isFenced && this.#gapAtUs < lost.putAtUs) this.#reportUnlocked(key, write, lost, now);
    }
  }

  #reportUnlocked(key: string, write: Write, lost: KeyRegistration, now: Moment): void {
    const { end } = lost.lease;
    const name = keyText(lost.lock!.key.replace(/\/$/u, ""));
    const waitedUs = Math.max(0, now.atUs - lost.lost!.atUs);
    this.#report(lost.lock!.key, {
      kind: "write-without-lock",
      summary: `${keyText(key)} was written after the lock ${name} was lost`,
      evidence: [
        `The program had written such keys only while it held the lock ${name}.`,
        end === null
          ? `Another client replaced ${keyText(lost.key)}.`
          : `The lease of ${keyText(lost.key)} ${end.how}, so another client could take the lock.`,
        `The program wrote ${keyText(key)} at revision ${write.revision}, ${formatUsAsSeconds(waitedUs)} later, without comparing the lock's key.`,
      ],
      atUs: now.atUs,
      waitedUs,
    });
  }
}
