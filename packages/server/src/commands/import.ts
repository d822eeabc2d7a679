/** Implements `import`, which saves the keys and leases of an etcd cluster as a backup. */
import { formatCallFailure, type Failure, type Outcome, type RaftClient } from "@raftarium/client";
import { replaceFile } from "@raftarium/disk/replace-file";
import { SnapshotEncoder, type KeyValue } from "@raftarium/kv";
import { Auth, Lease, type RangeResponse, type ResponseHeader } from "@raftarium/protocol/etcd";
import { streamBackup } from "../data-dir/backup-file.ts";

/** A zero byte as both the key and the range end selects all keys. */
const ZERO = Uint8Array.of(0);
/** The target size of a page. etcd limits only a page's keys, so their number follows the last page. */
const PAGE_BYTES = 4 * 1024 * 1024;
const PAGE_KEYS_MAX = 5000;
/** The client's limit for a response, which bounds a page whose values are unexpectedly large. */
export const RESPONSE_BYTES_MAX = 8 * PAGE_BYTES;
const LEASE_LOOKUPS_MAX = 64;
/** A lease that has ended since the saved revision gets the shortest TTL that etcd grants. */
const ENDED_TTL_SECONDS = 2;

export interface ImportOptions {
  /** If true, the source may change during the import. */
  readonly allowsWrites: boolean;
  readonly onProgress: (savedCount: number, keyCount: number) => void;
}

export interface ImportSummary {
  readonly revision: number;
  readonly keyCount: number;
  readonly leaseCount: number;
}

/** Reports a request that the source did not answer, or refused. */
export class SourceError extends Error {
  readonly failure: Failure;

  constructor(failure: Failure) {
    super(`${failure.endpoint}: ${formatCallFailure(failure)}`);
    this.failure = failure;
  }
}

/** Reports that keys refer to leases which the backup's header, written before them, lacks. */
class MissingLeasesError extends Error {}

function unwrap<Value>(result: Outcome<Value>): Value {
  if (result.outcome !== "ok") throw new SourceError(result);
  return result.value;
}

/** Asks by a login without a name, because etcd 3.4 lacks AuthStatus, and later versions restrict it. */
export async function hasAuthentication(client: RaftClient): Promise<boolean> {
  const login = await client.call(Auth.method.authenticate, {});
  if (login.outcome === "ok" || login.code === "invalid argument") return true;
  if (login.message === "etcdserver: authentication is not enabled") return false;
  throw new SourceError(login);
}

/** Reads the source at one revision, and writes nothing to it. `file` appears only if it is complete. */
export async function importBackup(
  client: RaftClient,
  file: string,
  { allowsWrites, onProgress }: ImportOptions,
): Promise<ImportSummary> {
  const counted = unwrap(await client.range({ key: ZERO, rangeEnd: ZERO, countOnly: true }));
  const first = counted.header!;
  const [revision, keyCount] = [Number(first.revision), Number(counted.count)];
  const takenAt = new Date().toISOString();
  onProgress(0, keyCount);
  const ttls = new Map<bigint, number>();
  await readTtls(client, await listLeases(client), ttls);

  function checkHeader({ clusterId, revision: latest }: ResponseHeader): void {
    if (clusterId !== first.clusterId)
      throw new Error("expected the endpoints of one cluster in --from, found two clusters");
    if (latest !== first.revision && !allowsWrites)
      throw createChangeError(`revision ${latest} after ${revision}`);
  }

  async function* snapshot(): AsyncGenerator<Uint8Array> {
    const encoder = new SnapshotEncoder(revision, ttls);
    const missing = new Set<bigint>();
    let savedCount = 0;
    for await (const { header, kvs } of readPages(client, first.revision)) {
      checkHeader(header!);
      for (const { lease } of kvs) if (lease !== 0n && !ttls.has(lease)) missing.add(lease);
      yield encoder.encode(kvs.map(toKeyValue));
      savedCount += kvs.length;
      onProgress(savedCount, keyCount);
    }
    if (missing.size > 0) {
      await readTtls(client, [...missing], ttls);
      throw new MissingLeasesError();
    }
    checkHeader(unwrap(await client.range({ key: ZERO, countOnly: true })).header!);
    // A grant does not change the revision.
    if (!allowsWrites && (await listLeases(client)).some((id) => !ttls.has(id)))
      throw createChangeError("a new lease");
    yield encoder.end();
  }

  const cluster = `etcd-${first.clusterId.toString(16)}`;
  const metadata = {
    cluster,
    stateMachine: "kv",
    revision,
    index: revision,
    takenAt,
    isImported: true,
  } as const;
  const save = (): Promise<void> => replaceFile(file, streamBackup(metadata, snapshot()));
  // Leases cannot be listed at a revision, so one may end just before the list is read. The second
  // pass reads the same keys, and so knows all their leases.
  await save().catch((error: unknown) => {
    if (!(error instanceof MissingLeasesError)) throw error;
    return save();
  });
  return { revision, keyCount, leaseCount: ttls.size };
}

function createChangeError(found: string): Error {
  return new Error(
    `expected the source to stay unchanged, found ${found}. Stop the programs that write to it, and ` +
      "repeat the command. An expiring lease also changes it. To lose such changes instead, pass --allow-writes.",
  );
}

async function listLeases(client: RaftClient): Promise<bigint[]> {
  const { leases } = unwrap(await client.call(Lease.method.leaseLeases, {}));
  return leases.map(({ ID }) => ID);
}

/** Adds the granted TTL of each lease to `ttls`. */
async function readTtls(
  client: RaftClient,
  ids: readonly bigint[],
  ttls: Map<bigint, number>,
): Promise<void> {
  const read = async (ID: bigint): Promise<void> => {
    const { grantedTTL } = unwrap(await client.call(Lease.method.leaseTimeToLive, { ID }));
    ttls.set(ID, grantedTTL > 0n ? Number(grantedTTL) : ENDED_TTL_SECONDS);
  };
  for (let at = 0; at < ids.length; at += LEASE_LOOKUPS_MAX)
    await Promise.all(ids.slice(at, at + LEASE_LOOKUPS_MAX).map(read));
}

/** Yields all keys at `revision`, in ascending order. */
async function* readPages(client: RaftClient, revision: bigint): AsyncGenerator<RangeResponse> {
  let key: Uint8Array = ZERO;
  let limit = 16;
  for (;;) {
    const read = await client.range({ key, rangeEnd: ZERO, revision, limit: BigInt(limit) });
    // Large values after small ones can make a page exceed the size limit or the timeout.
    if (read.outcome !== "ok" && limit > 1) {
      limit = 1;
      continue;
    }
    if (read.outcome !== "ok" && read.code === "out of range") {
      throw new Error(
        `expected to read revision ${revision}, got "${read.message}". Stop the programs that write to ` +
          "the source, or suspend its compaction, and repeat the command.",
      );
    }
    const page = unwrap(read);
    yield page;
    if (!page.more) return;
    key = Buffer.concat([page.kvs.at(-1)!.key, ZERO]);
    const bytes = page.kvs.reduce((sum, kv) => sum + kv.key.length + kv.value.length, 0);
    limit = Math.min(PAGE_KEYS_MAX, 2 * limit, Math.ceil((limit * PAGE_BYTES) / bytes));
  }
}

function toKeyValue(kv: RangeResponse["kvs"][number]): KeyValue {
  return {
    key: kv.key,
    value: kv.value,
    createRevision: Number(kv.createRevision),
    modRevision: Number(kv.modRevision),
    version: Number(kv.version),
    lease: kv.lease === 0n ? undefined : kv.lease,
  };
}
