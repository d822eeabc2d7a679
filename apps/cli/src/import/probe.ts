/**
 * Verifies that the target of an import is not its source. Addresses cannot show that, and separate
 * clusters can have the same id. In that case, the probe grants a lease at the target and looks for
 * it at the endpoints of both sides.
 */
import type { RaftClient } from "@raftarium/client";
import { randomBytes } from "node:crypto";
import type { LeaseLookup, RemoteStore } from "./remote-store.ts";
import { ImportError } from "./retry.ts";

/** The lease expires after this long if the import is killed before it revokes the lease. */
const PROBE_TTL_SECONDS = 60n;
const PROBE_ATTEMPTS_MAX = 3;
/** The timeout for finding out whether an endpoint that missed the probe has come back. */
const RECHECK_TIMEOUT_MS = 5000;

/**
 * Connects to the verified endpoints of the target, so that no failover can reach the source. An
 * endpoint that is down is verified later, if the others fail.
 *
 * @param unverified the target with all of its endpoints. Only the probe writes to it.
 * @throws ImportError if the two sides share a cluster, or if the target is more than one cluster
 */
export async function connectVerifiedTarget(
  source: RemoteStore,
  unverified: RemoteStore,
  connect: (endpoints: readonly string[]) => Promise<RaftClient>,
): Promise<RemoteStore> {
  const verified = new Set(await verifyTarget(source, unverified));
  const target = unverified.withClient(await connect([...verified]));
  const addEndpoints = async (): Promise<boolean> => {
    const missing = unverified.endpoints.filter((endpoint) => !verified.has(endpoint));
    const results = await Promise.all(
      missing.map((each) => unverified.lookUpLeaseAt(each, 1n, { timeoutMs: RECHECK_TIMEOUT_MS })),
    );
    if (results.every(({ outcome }) => outcome !== "ok")) return false;
    for (const endpoint of await verifyTarget(source, unverified)) verified.add(endpoint);
    target.client = await connect([...verified]);
    return true;
  };
  // Concurrent writes that fail together share one probe.
  let adding: Promise<boolean> | null = null;
  target.addEndpoints = () => {
    adding ??= addEndpoints().finally(() => (adding = null));
    return adding;
  };
  return target;
}

/**
 * Returns the target's endpoints that are proven to be outside the source's cluster. An endpoint
 * that does not respond is omitted.
 */
async function verifyTarget(source: RemoteStore, target: RemoteStore): Promise<string[]> {
  for (let attempt = 1; attempt <= PROBE_ATTEMPTS_MAX; attempt += 1) {
    const id = (randomBytes(8).readBigUInt64BE() >> 2n) + 1n;
    const [atSource, atTarget] = [await source.lookUpLease(id), await target.lookUpLease(id)];
    // Different ids are proof enough, also for a target that is too full to grant a lease.
    if (atTarget.every((a) => atSource.every((b) => haveDifferentIds(a, b))))
      return endpointsOf(atTarget);
    await target.grant(id, PROBE_TTL_SECONDS);
    try {
      const verified = await locateProbe(source, target, id);
      if (verified.length > 0) return verified;
    } finally {
      await target.revoke(id);
    }
  }
  throw new ImportError(
    `cannot verify that ${target.name} is not the source: expected it to keep a lease for ` +
      `${PROBE_TTL_SECONDS} s, found the lease gone. Check both clusters, and repeat the command.`,
  );
}

/** Returns the target's endpoints that have the lease. The list is empty if the lease has expired. */
async function locateProbe(
  source: RemoteStore,
  target: RemoteStore,
  id: bigint,
): Promise<string[]> {
  const shared = (await source.lookUpLease(id)).find(({ hasLease }) => hasLease);
  if (shared !== undefined) {
    throw new ImportError(
      `expected two clusters, found that the source ${shared.endpoint} and the target ` +
        `${target.name} are the same cluster. Name the target with --endpoints.`,
    );
  }
  // The target comes second, which proves that the lease still existed when the source lacked it.
  const lookups = await target.lookUpLease(id);
  const verified = endpointsOf(lookups.filter(({ hasLease }) => hasLease));
  const foreign = lookups.find(({ hasLease }) => !hasLease);
  if (verified.length === 0 || foreign === undefined) return verified;
  throw new ImportError(
    `expected one cluster as the target, found that ${verified[0]} and ${foreign.endpoint} belong ` +
      "to different clusters. List only the target's members in --endpoints.",
  );
}

function haveDifferentIds({ clusterId: a }: LeaseLookup, { clusterId: b }: LeaseLookup): boolean {
  // The id is zero if a proxy has omitted it.
  return a !== b && a !== 0n && b !== 0n;
}

function endpointsOf(lookups: readonly LeaseLookup[]): string[] {
  return lookups.map(({ endpoint }) => endpoint);
}
