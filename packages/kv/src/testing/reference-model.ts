/**
 * A naive reference model of the key-value store, which keeps a full copy of the state for every
 * revision. It was written from etcd's documentation, independently of the implementation that it
 * checks.
 */
import { ERRORS } from "../errors.ts";
import type {
  KeyCommand,
  Compare,
  KvFailure,
  KvResponse,
  KvResult,
  Operation,
  OperationResponse,
  RangeRequest,
} from "../types.ts";

export interface Row {
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: bigint;
}

type State = ReadonlyMap<string, Row>;

class RejectedError extends Error {
  readonly failure: KvFailure;

  constructor(failure: KvFailure) {
    super(failure.message);
    this.failure = failure;
  }
}

export function textOfBytes(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");
}

export class ReferenceModel {
  /** The state at each revision. A new store is at revision 1. */
  #states: State[] = [new Map(), new Map()];
  compacted = -1;
  readonly #leases = new Set<bigint>();

  get revision(): number {
    return this.#states.length - 1;
  }

  get newest(): State {
    return this.stateAt(this.revision);
  }

  stateAt(revision: number): State {
    return this.#states[revision] as State;
  }

  apply(command: KeyCommand): KvResult<never> | KvFailure | { ok: true; response: unknown } {
    try {
      return { ok: true, response: this.#execute(command) };
    } catch (error) {
      if (error instanceof RejectedError) return error.failure;
      throw error;
    }
  }

  range(request: RangeRequest): { ok: true; response: unknown } | KvFailure {
    try {
      if ((request.revision ?? 0) > 0) this.#checkRanges(request);
      return { ok: true, response: this.#range(request, this.newest, this.revision) };
    } catch (error) {
      if (error instanceof RejectedError) return error.failure;
      throw error;
    }
  }

  #execute(command: KeyCommand): unknown {
    if (command.kind === "compact") {
      if (command.revision <= this.compacted) throw new RejectedError(ERRORS.compacted);
      if (command.revision > this.revision) throw new RejectedError(ERRORS.futureRevision);
      this.compacted = command.revision;
      return { kind: "compact", revision: this.revision };
    }
    if (command.kind === "lease-grant") {
      if (this.#leases.has(command.id)) throw new RejectedError(ERRORS.leaseExists);
      this.#leases.add(command.id);
      return { kind: "lease-grant", revision: this.revision };
    }
    if (command.kind === "lease-revoke") {
      if (!this.#leases.delete(command.id)) throw new RejectedError(ERRORS.leaseNotFound);
      const kept = [...this.newest].filter(([, { lease }]) => lease !== command.id);
      if (kept.length < this.newest.size) this.#states.push(new Map(kept));
      return { kind: "lease-revoke", revision: this.revision };
    }
    const chosen = this.#choose(command);
    this.#checkPuts(chosen);
    this.#checkRanges(chosen);
    const draft = new Map(this.newest);
    const write = { draft, revision: this.revision + 1, changed: false };
    const response = this.#operate(chosen, write);
    if (write.changed) this.#states.push(draft);
    return response;
  }

  /**
   * Replaces each txn with the branch that its compares select, evaluated on the state before the
   * command.
   */
  #choose(operation: Operation): Chosen {
    if (operation.kind !== "txn") return operation;
    const succeeded = operation.compare.every((compare) => this.#holds(compare));
    const branch = succeeded ? operation.success : operation.failure;
    return { kind: "chosen", succeeded, operations: branch.map((inner) => this.#choose(inner)) };
  }

  #holds(compare: Compare): boolean {
    const rows = within(this.newest, compare);
    const matches = (row: Row): boolean => {
      const left = { version: row.version, create: row.createRevision, mod: row.modRevision };
      const sides: [number | bigint | string, number | bigint | string] =
        compare.target === "value"
          ? [row.value, textOfBytes(compare.operand)]
          : [compare.target === "lease" ? row.lease : left[compare.target], compare.operand];
      const [found, wanted] = sides;
      if (compare.result === "equal") return found === wanted;
      if (compare.result === "not-equal") return found !== wanted;
      return compare.result === "greater" ? found > wanted : found < wanted;
    };
    if (rows.length > 0) return rows.every(matches);
    if (compare.target === "value") return false;
    return matches({
      key: "",
      value: "",
      createRevision: 0,
      modRevision: 0,
      version: 0,
      lease: 0n,
    });
  }

  #checkPuts(operation: Chosen, left = new Set(this.newest.keys())): void {
    if (operation.kind === "chosen") {
      for (const inner of operation.operations) this.#checkPuts(inner, left);
    } else if (operation.kind === "delete-range") {
      for (const { key } of within(this.newest, operation)) left.delete(key);
    } else if (operation.kind === "put") {
      const { lease = 0n } = operation;
      if (lease !== 0n && !this.#leases.has(lease)) throw new RejectedError(ERRORS.leaseNotFound);
      const needed = operation.ignoreValue === true || operation.ignoreLease === true;
      if (needed && !left.has(textOfBytes(operation.key))) {
        throw new RejectedError(ERRORS.keyNotFound);
      }
    }
  }

  #checkRanges(operation: Chosen): void {
    if (operation.kind === "chosen") {
      for (const inner of operation.operations) this.#checkRanges(inner);
    } else if (operation.kind === "range") {
      const { revision = 0 } = operation;
      if (revision > this.revision) throw new RejectedError(ERRORS.futureRevision);
      if (revision !== 0 && revision < this.compacted) throw new RejectedError(ERRORS.compacted);
    }
  }

  #operate(operation: Chosen, write: Draft): unknown {
    const current = (): number => (write.changed ? write.revision : write.revision - 1);
    switch (operation.kind) {
      case "range":
        return this.#range(operation, write.draft, current());
      case "put": {
        const key = textOfBytes(operation.key);
        const before = write.draft.get(key);
        write.changed = true;
        write.draft.set(key, {
          key,
          value:
            operation.ignoreValue === true ? (before?.value ?? "") : textOfBytes(operation.value),
          createRevision: before?.createRevision ?? write.revision,
          modRevision: write.revision,
          version: (before?.version ?? 0) + 1,
          lease: operation.ignoreLease === true ? (before?.lease ?? 0n) : (operation.lease ?? 0n),
        });
        const prevKv = operation.prevKv === true ? (before ?? null) : null;
        return { kind: "put", revision: current(), prevKv };
      }
      case "delete-range": {
        const rows = within(write.draft, operation);
        for (const { key } of rows) write.draft.delete(key);
        if (rows.length > 0) write.changed = true;
        const prevKvs = operation.prevKv === true ? rows : [];
        return { kind: "delete-range", revision: current(), deleted: rows.length, prevKvs };
      }
      case "chosen": {
        const responses = operation.operations.map((inner) => this.#operate(inner, write));
        return { kind: "txn", revision: current(), succeeded: operation.succeeded, responses };
      }
      case "txn":
        throw new Error("expected every txn to have been replaced by its chosen branch");
    }
  }

  #range(request: RangeRequest, newest: State, current: number): unknown {
    const { revision = 0, limit = 0 } = request;
    const state = revision > 0 ? (this.#states[revision] as State) : newest;
    const all = within(state, request);
    let rows = all.filter(
      (row) =>
        atLeast(row.modRevision, request.minModRevision) &&
        atMost(row.modRevision, request.maxModRevision) &&
        atLeast(row.createRevision, request.minCreateRevision) &&
        atMost(row.createRevision, request.maxCreateRevision),
    );
    const { sortTarget = "key", sortOrder = "none" } = request;
    const field = (row: Row): string | number =>
      ({
        key: row.key,
        version: row.version,
        create: row.createRevision,
        mod: row.modRevision,
        value: row.value,
      })[sortTarget];
    const sign = sortOrder === "descend" ? -1 : 1;
    rows = rows.toSorted((left, right) =>
      field(left) === field(right) ? 0 : field(left) < field(right) ? -sign : sign,
    );
    if (request.countOnly === true) rows = [];
    const more = limit > 0 && rows.length > limit;
    if (more) rows = rows.slice(0, limit);
    if (request.keysOnly === true) rows = rows.map((row) => ({ ...row, value: "" }));
    return { kind: "range", revision: current, kvs: rows, more, count: all.length };
  }
}

function atLeast(value: number, bound: number | undefined): boolean {
  return bound === undefined || bound === 0 || value >= bound;
}

function atMost(value: number, bound: number | undefined): boolean {
  return bound === undefined || bound === 0 || value <= bound;
}

interface Draft {
  readonly draft: Map<string, Row>;
  readonly revision: number;
  changed: boolean;
}

type Chosen =
  | Operation
  | {
      readonly kind: "chosen";
      readonly succeeded: boolean;
      readonly operations: readonly Chosen[];
    };

function within(
  state: State,
  { key, rangeEnd }: { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array },
): Row[] {
  const start = textOfBytes(key);
  const end = textOfBytes(rangeEnd ?? new Uint8Array(0));
  return [...state.values()]
    .filter((row) => {
      if (end === "") return row.key === start;
      return row.key >= start && (end === "\0" || row.key < end);
    })
    .toSorted((left, right) => (left.key < right.key ? -1 : 1));
}

/** Normalizes a result for comparison: bytes become strings, and internal fields are dropped. */
export function normalizeResult(result: KvResult): unknown {
  return result.ok ? { ok: true, response: normalizeResponse(result.response) } : result;
}

function normalizeResponse(response: KvResponse): unknown {
  switch (response.kind) {
    case "range":
      return { ...response, kvs: response.kvs.map(normalizeRow) };
    case "put":
      return {
        ...response,
        prevKv: response.prevKv === null ? null : normalizeRow(response.prevKv),
      };
    case "delete-range":
      return { ...response, prevKvs: response.prevKvs.map(normalizeRow) };
    case "txn":
      return {
        ...response,
        responses: response.responses.map((each: OperationResponse) => normalizeResponse(each)),
      };
    case "compact":
    case "lease-grant":
    case "lease-revoke":
    case "users":
    case "alarm":
      return response;
  }
}

function normalizeRow(kv: {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease?: bigint | undefined;
}): Row {
  const { createRevision, modRevision, version } = kv;
  return {
    key: textOfBytes(kv.key),
    value: textOfBytes(kv.value),
    lease: kv.lease ?? 0n,
    createRevision,
    modRevision,
    version,
  };
}
