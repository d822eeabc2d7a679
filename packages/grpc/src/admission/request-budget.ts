/**
 * Backpressure for requests. A request reserves its size before its body is read, and releases it
 * when its call ends. While the budget is used up, further bodies are not read, so flow control
 * stops their clients instead of an error. Connections take turns.
 */
import { Metadata, status as Status } from "@grpc/grpc-js";
import { OUTCOME_HEADER } from "@raftarium/protocol/refusal";
import { StatusError } from "../status-error.ts";
import { PAUSED_BYTES_MAX, RequestWindows } from "./request-windows.ts";

/**
 * The smallest request that counts against the budget. A smaller one takes less memory than its
 * call does, and never waits.
 */
export const BUDGETED_BYTES_MIN = 1024;
/** Waiting requests may buffer this multiple of the budget. Further ones are rejected. */
export const QUEUE_BUDGET_MULTIPLE = 16;
/** Overdue requests may hold this multiple of the budget. Further ones are ended. */
const OVERDUE_FACTOR = 8;
/** The interval at which reservations are checked while requests wait. */
export const CHECK_INTERVAL_MS = 1000;
/**
 * A reservation is overdue after this many checks, or if its body made no progress between two
 * checks. An overdue reservation delays only its own connection, so that a stalled upload or a
 * request that waits for a lock cannot block other clients.
 */
const CHECKS_MAX = 5;

/** The transport's side of a request. */
export interface BudgetedRequest {
  /** The number of bytes of the body that have been read. It may be Infinity once all were read. */
  readonly receivedBytes: number;
  /** Continues to read a body that had to wait. */
  resume(): void;
  /** Fails a request whose body is incomplete, and which therefore has no effect. */
  reject(error: StatusError): void;
  /** Resets the call of a complete request, which may have taken effect. */
  abort(): void;
}

export interface BudgetReservation {
  readonly request: BudgetedRequest;
  readonly account: Account;
  readonly bytes: number;
  state: "waiting" | "admitted" | "overdue" | "released";
  checks: number;
  /** The request's `receivedBytes` at the last check. */
  checkedBytes: number;
}

/** The state of one connection. It exists while the connection has reservations. */
interface Account {
  readonly peer: string;
  /** The size of the admitted and the overdue requests. */
  bytes: number;
  waitingBytes: number;
  readonly waiting: Set<BudgetReservation>;
}

export class RequestBudget {
  readonly windows: RequestWindows;
  readonly #bytesMax: number;
  readonly #accounts = new Map<string, Account>();
  /** The accounts that have waiting requests, from least to most recently served. */
  readonly #queue = new Set<Account>();
  readonly #admitted = new Set<BudgetReservation>();
  #admittedBytes = 0;
  #overdueBytes = 0;
  #waitingBytes = 0;
  #isCheckDue = false;

  /** @param bytesMax the budget of the node, of which one connection may use half */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
    this.windows = new RequestWindows(bytesMax);
  }

  /**
   * Reserves `bytes` for a request. If the reservation's state is "waiting", the caller stops
   * reading until `resume` is called. Returns an error if too many requests wait already.
   */
  reserve(peer: string, bytes: number, request: BudgetedRequest): BudgetReservation | StatusError {
    const account = this.#accounts.get(peer) ?? {
      peer,
      bytes: 0,
      waitingBytes: 0,
      waiting: new Set<BudgetReservation>(),
    };
    const reservation: BudgetReservation = {
      request,
      account,
      bytes,
      state: "waiting",
      checks: 0,
      checkedBytes: -1,
    };
    const isNext = account.waiting.size === 0 && this.#nextInQueue() === null;
    if (isNext && this.#fitsConnection(reservation) && this.#fitsNode(reservation)) {
      this.#admit(reservation);
    } else {
      const waitingMax = QUEUE_BUDGET_MULTIPLE * this.#bytesMax;
      if (this.#waitingBytes + account.waitingBytes >= waitingMax) return tooManyRequests();
      account.waiting.add(reservation);
      this.#countWaiting(reservation, 1);
      this.#queue.add(account);
      this.#checkSoon();
    }
    this.#accounts.set(peer, account);
    return reservation;
  }

  /** Ends a reservation in any state. Repeated calls have no effect. */
  release(reservation: BudgetReservation): void {
    const { account, bytes, state } = reservation;
    if (state === "released") return;
    reservation.state = "released";
    if (state === "waiting") this.#dequeue(reservation);
    else account.bytes -= bytes;
    if (state === "overdue") this.#overdueBytes -= bytes;
    if (this.#admitted.delete(reservation)) this.#admittedBytes -= bytes;
    if (account.bytes === 0 && account.waiting.size === 0) this.#accounts.delete(account.peer);
    this.#admitWaiting();
  }

  // A request that exceeds a limit by itself is admitted alone, because it could never run otherwise.
  #fitsConnection({ account, bytes }: BudgetReservation): boolean {
    return account.bytes === 0 || account.bytes + bytes <= this.#bytesMax / 2;
  }

  #fitsNode({ bytes }: BudgetReservation): boolean {
    return this.#admittedBytes === 0 || this.#admittedBytes + bytes <= this.#bytesMax;
  }

  /** Returns the first waiting request that its connection's limit does not hold back. */
  #nextInQueue(): BudgetReservation | null {
    for (const account of this.#queue) {
      const [first] = account.waiting;
      if (first !== undefined && this.#fitsConnection(first)) return first;
    }
    return null;
  }

  #admit(reservation: BudgetReservation): void {
    reservation.state = "admitted";
    reservation.account.bytes += reservation.bytes;
    this.#admittedBytes += reservation.bytes;
    this.#admitted.add(reservation);
  }

  #admitWaiting(): void {
    for (let next = this.#nextInQueue(); next !== null; next = this.#nextInQueue()) {
      // Smaller requests do not overtake this one, because they could starve it.
      if (!this.#fitsNode(next)) return;
      const { account, request } = next;
      this.#dequeue(next);
      if (this.#queue.delete(account)) this.#queue.add(account);
      this.#admit(next);
      request.resume();
    }
  }

  #dequeue(reservation: BudgetReservation): void {
    const { account } = reservation;
    account.waiting.delete(reservation);
    this.#countWaiting(reservation, -1);
    if (account.waiting.size === 0) this.#queue.delete(account);
  }

  #countWaiting({ account, bytes }: BudgetReservation, sign: 1 | -1): void {
    const buffered = sign * Math.min(bytes, PAUSED_BYTES_MAX);
    account.waitingBytes += buffered;
    this.#waitingBytes += buffered;
  }

  #checkSoon(): void {
    if (this.#isCheckDue) return;
    this.#isCheckDue = true;
    setTimeout(() => {
      this.#isCheckDue = false;
      if (this.#queue.size === 0) return;
      for (const reservation of Array.from(this.#admitted)) this.#check(reservation);
      this.#admitWaiting();
      this.#checkSoon();
    }, CHECK_INTERVAL_MS).unref();
  }

  #check(reservation: BudgetReservation): void {
    const { request, bytes, checkedBytes, state } = reservation;
    if (state !== "admitted") return;
    const isComplete = request.receivedBytes >= bytes;
    const isStalled = !isComplete && request.receivedBytes === checkedBytes;
    reservation.checkedBytes = request.receivedBytes;
    reservation.checks += 1;
    if (!isStalled && reservation.checks <= CHECKS_MAX) return;
    if (this.#overdueBytes < OVERDUE_FACTOR * this.#bytesMax) {
      reservation.state = "overdue";
      this.#overdueBytes += bytes;
      this.#admitted.delete(reservation);
      this.#admittedBytes -= bytes;
    } else {
      // A waiting lock or an unread response may never end, and would block all other requests.
      if (isComplete) request.abort();
      else request.reject(tooManyRequests());
      this.release(reservation);
    }
  }
}

/** Returns etcd's error for an overloaded server, which its clients recognize by the text. */
export function tooManyRequests(): StatusError {
  const metadata = new Metadata();
  metadata.set(OUTCOME_HEADER, "failed");
  return new StatusError(Status.RESOURCE_EXHAUSTED, "etcdserver: too many requests", metadata);
}
