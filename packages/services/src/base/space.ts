/** Condenses a node's limits into one size and one quota, which etcd's alerts divide by each other. */
import type { KvLimits, KvMachine } from "@raftarium/kv";

type MeasuredMachine =
  | { readonly kind: "kv"; readonly machine: Pick<KvMachine, "usage">; readonly limits: KvLimits }
  | { readonly kind: "custom" };

export interface Space {
  /** The size of the store, or of the log and snapshots if the disk is smaller than the store's quota. */
  readonly size: number;
  /** The size at which the fullest limit would refuse writes, if the data kept its proportions. */
  readonly quota: number;
}

export function measureSpace(hosted: MeasuredMachine, diskBytes: number, freeBytes: number): Space {
  const capacityBytes = diskBytes + freeBytes;
  if (hosted.kind !== "kv") return { size: diskBytes, quota: capacityBytes };
  const { quotaBytes = Infinity, heapQuotaBytes = Infinity } = hosted.limits;
  const { bytes, heapBytes } = hosted.machine.usage();
  const size = quotaBytes <= capacityBytes ? bytes : diskBytes;
  const scale = (limit: number, used: number): number =>
    used === 0 || size === 0 ? Infinity : Math.round(limit * (size / used));
  // Even an empty store has a log, so a mostly free disk says nothing about the store's growth.
  const diskQuota = freeBytes < diskBytes ? scale(capacityBytes, diskBytes) : Infinity;
  const scaled = [scale(quotaBytes, bytes), scale(heapQuotaBytes, heapBytes), diskQuota];
  return { size, quota: Math.min(quotaBytes, capacityBytes, ...scaled) };
}
