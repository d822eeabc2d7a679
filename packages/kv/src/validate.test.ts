/** Tests of stateless request validation. */
import { describe, expect, test } from "vitest";
import { bytesOf } from "@raftarium/bytes";
import { ERRORS } from "./errors.ts";
import type { Operation } from "./types.ts";
import { validate } from "./validate.ts";
import { put, del, range, txn } from "./testing/requests.ts";

describe("validate", () => {
  test("validate rejects an empty key in any operation or compare", () => {
    const empty = [
      put("", "1"),
      del(""),
      range(""),
      txn({ success: [put("", "1")] }),
      txn({ compare: [{ key: bytesOf(""), target: "mod", result: "equal", operand: 0 }] }),
      txn({ failure: [txn({ success: [del("")] })] }),
    ];
    for (const request of empty) expect(validate(request)).toEqual(ERRORS.emptyKey);
  });

  test("validate limits a request to 1.5 MiB", () => {
    const value = (bytes: number): Operation => ({
      kind: "put",
      key: bytesOf("k"),
      value: new Uint8Array(bytes),
    });
    const limit = 1.5 * 1024 * 1024;
    expect(validate(value(limit - 16))).toBeNull();
    expect(validate(value(limit))).toEqual(ERRORS.requestTooLarge);
    const halves = [put("a", ""), { ...value(limit / 2), key: bytesOf("b") } as Operation];
    expect(validate(txn({ success: halves }))).toBeNull();
    expect(validate(txn({ success: halves, failure: [value(limit / 2)] }))).toEqual(
      ERRORS.requestTooLarge,
    );
  });

  test("validate rejects a TTL above the maximum, and a put that both sets and ignores the lease", () => {
    expect(validate(put("a", "1", { lease: 7n }))).toBeNull();
    const grant = { kind: "lease-grant", id: 1n } as const;
    expect(validate({ ...grant, ttl: 9e9 })).toBeNull();
    expect(validate({ ...grant, ttl: 9e9 + 1 })).toEqual(ERRORS.leaseTooLong);
    expect(validate(put("a", "1", { lease: 7n, ignoreLease: true }))).toEqual(ERRORS.leaseProvided);
  });
});
