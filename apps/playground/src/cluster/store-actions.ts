/** The actions that change the key-value store in order to test its clients. */
import { createClient } from "@connectrpc/connect";
import { validateAction } from "@raftarium/faults";
import { KV, Lease } from "@raftarium/protocol/etcd";
import type { NodeConnections } from "./connections.ts";

export function createStoreActions({ route }: Pick<NodeConnections, "route">) {
  return {
    /** Revokes the lease with this hexadecimal id. */
    revokeLease: async (leaseId: string): Promise<void> => {
      validateAction({ kind: "revoke-lease", leaseId }, []);
      const magnitude = BigInt(`0x${leaseId.replace("-", "")}`);
      const ID = BigInt.asIntN(64, leaseId.startsWith("-") ? -magnitude : magnitude);
      await createClient(Lease, route(null).transport).leaseRevoke({ ID });
    },
    /** Compacts the history at `revision`, or at the current one if it is 0. Returns the revision. */
    compact: async (revision = 0): Promise<number> => {
      validateAction({ kind: "compact", revision }, []);
      const kv = createClient(KV, route(null).transport);
      const current = async (): Promise<bigint> =>
        (await kv.range({ key: new Uint8Array(1), countOnly: true })).header?.revision ?? 0n;
      const at = revision === 0 ? await current() : BigInt(revision);
      await kv.compact({ revision: at });
      return Number(at);
    },
  };
}
