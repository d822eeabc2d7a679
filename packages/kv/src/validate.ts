/**
 * Stateless request validation, which can run before a command is proposed. The rules, codes and
 * messages are etcd's (server/etcdserver/api/v3rpc/key.go).
 */
import { nameOf } from "@raftarium/bytes";
import { RANGE_NUMBER_FIELDS, hasNumberFields } from "./codec/command.ts";
import { ERRORS } from "./errors.ts";
import { NameRanges, endNameOf, isUnbounded } from "./key-range.ts";
import {
  DEFAULT_LIMITS,
  type Command,
  type KeyRange,
  type KvFailure,
  type KvLimits,
  type Operation,
  type RangeRequest,
  type TxnRequest,
} from "./types.ts";

/** Maximum lease TTL in seconds, as in etcd. */
const LEASE_TTL_MAX = 9_000_000_000;

/** Returns the error for an invalid request, or null if the request is valid. */
export function validate(
  request: Command | RangeRequest,
  limits: KvLimits = DEFAULT_LIMITS,
): KvFailure | null {
  if (request.kind === "compact" || request.kind === "lease-revoke") return null;
  if (request.kind === "users" || request.kind === "alarm") return null;
  if (request.kind === "lease-grant") {
    if (request.id === 0n) return ERRORS.leaseNotFound;
    return request.ttl > LEASE_TTL_MAX ? ERRORS.leaseTooLong : null;
  }
  const error = validateOperation(request, limits.txnOperationsMax);
  if (error !== null) return error;
  if (request.kind === "txn" && (hasDuplicates(request.success) || hasDuplicates(request.failure)))
    return ERRORS.duplicateKey;
  return sizeOf(request) > limits.requestBytesMax ? ERRORS.requestTooLarge : null;
}

function validateOperation(operation: Operation, operationsMax: number): KvFailure | null {
  if (operation.kind === "txn") return validateTxn(operation, operationsMax);
  if (operation.key.length === 0) return ERRORS.emptyKey;
  if (operation.kind !== "put") return null;
  const { lease = 0n } = operation;
  if (operation.ignoreValue === true && operation.value.length > 0) return ERRORS.valueProvided;
  if (operation.ignoreLease === true && lease !== 0n) return ERRORS.leaseProvided;
  return null;
}

function validateTxn(txn: TxnRequest, operationsMax: number): KvFailure | null {
  const { compare, success, failure } = txn;
  const operations = Math.max(compare.length, success.length, failure.length);
  if (operations > operationsMax) return ERRORS.tooManyOperations;
  if (compare.some(({ key }) => key.length === 0)) return ERRORS.emptyKey;
  const left = operationsMax - operations;
  return validateBranch(success, left) ?? validateBranch(failure, left);
}

function validateBranch(branch: readonly Operation[], operationsMax: number): KvFailure | null {
  for (const operation of branch) {
    const error = validateOperation(operation, operationsMax);
    if (error !== null) return error;
  }
  return null;
}

/**
 * Encoded size of an operation without its keys and values. `NUMBER_BYTES` is the encoded size of a
 * number.
 */
const OPERATION_BYTES = 6;
const NUMBER_BYTES = 8;

/**
 * Estimates the encoded size of an operation. The size is limited because the log entry must fit in
 * a message.
 */
function sizeOf(operation: Operation): number {
  switch (operation.kind) {
    case "put":
      return rangeSizeOf(operation) + operation.value.length + (operation.lease ? NUMBER_BYTES : 0);
    case "delete-range":
      return rangeSizeOf(operation);
    case "range":
      return (
        rangeSizeOf(operation) +
        (hasNumberFields(operation) ? RANGE_NUMBER_FIELDS.length * NUMBER_BYTES : 0)
      );
    case "txn": {
      let size = OPERATION_BYTES;
      for (const compare of operation.compare) {
        const operandBytes = compare.target === "value" ? compare.operand.length : NUMBER_BYTES;
        size += rangeSizeOf(compare) + operandBytes;
      }
      for (const inner of operation.success) size += sizeOf(inner);
      for (const inner of operation.failure) size += sizeOf(inner);
      return size;
    }
  }
}

function rangeSizeOf({ key, rangeEnd }: KeyRange): number {
  return OPERATION_BYTES + key.length + (rangeEnd?.length ?? 0);
}

/** The keys that a txn branch puts and deletes, including those of nested txns. */
interface WriteSet {
  readonly puts: Set<string>;
  readonly deletes: NameRanges;
}

/**
 * Returns true if a branch writes a key twice, at any depth.
 */
function hasDuplicates(branch: readonly Operation[]): boolean {
  return (branch.length > 1 || branch[0]?.kind === "txn") && writeSetOf(branch) === null;
}

/**
 * Returns the write set of a branch, or null if the branch puts a key twice or puts a key that it
 * deletes. The two branches of a nested txn are mutually exclusive, so both may put the same key.
 */
function writeSetOf(branch: readonly Operation[]): WriteSet | null {
  let puts = new Set<string>();
  const deletes = new NameRanges();
  for (const operation of branch) {
    if (operation.kind !== "delete-range") continue;
    // etcd ignores the deletes of unbounded ranges here.
    if (isUnbounded(operation.rangeEnd)) continue;
    const start = nameOf(operation.key);
    deletes.add(start, endNameOf(start, operation.rangeEnd));
  }
  for (const operation of branch) {
    if (operation.kind !== "txn") continue;
    const success = writeSetOf(operation.success);
    const failure = writeSetOf(operation.failure);
    if (success === null || failure === null) return null;
    const nested = mergeSets(success.puts, failure.puts);
    if (!deletes.isEmpty) for (const name of nested) if (deletes.has(name)) return null;
    const putCount = puts.size + nested.size;
    puts = mergeSets(puts, nested);
    if (puts.size < putCount) return null;
    deletes.addAll(success.deletes);
    deletes.addAll(failure.deletes);
  }
  for (const operation of branch) {
    if (operation.kind !== "put") continue;
    const name = nameOf(operation.key);
    if (puts.has(name) || deletes.has(name)) return null;
    puts.add(name);
  }
  return { puts, deletes };
}

/** Adds the smaller set to the larger one and returns it, so that no level of nesting copies all keys. */
function mergeSets(left: Set<string>, right: Set<string>): Set<string> {
  if (left.size < right.size) return mergeSets(right, left);
  for (const name of right) left.add(name);
  return left;
}
