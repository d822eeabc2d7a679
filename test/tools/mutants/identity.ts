/**
 * Mutants for node identity. A node id alone does not prove that the node still has its votes and
 * acknowledged entries.
 */
import type { Mutant } from "./mutant.ts";

export const IDENTITY_MUTANTS: readonly Mutant[] = [
  {
    bug: "a node that lost its data directory votes and acknowledges under its old id",
    packageName: "raft",
    patches: [
      {
        file: "identity.ts",
        from: "expected === directoryId)",
        to: "true)",
      },
      {
        file: "identity.ts",
        from: "if (targetDirectoryId !== 0 && targetDirectoryId !== ownDirectory(core)) {",
        to: "if (targetDirectoryId !== targetDirectoryId) {",
      },
    ],
  },
  {
    bug: "a node that bootstrapped its own cluster is accepted as a member of another",
    packageName: "raft",
    patches: [
      {
        file: "identity.ts",
        from: "if (ownClusterId === 0 || clusterId === ownClusterId) return true;",
        to: "if (ownClusterId >= 0) return true;",
      },
    ],
  },
  {
    bug: "directory ids are forgotten on a membership change",
    packageName: "raft",
    patches: [
      {
        file: "identity.ts",
        from: "const directoryId = before?.directories[nodeId] ?? directoryOf(core, nodeId);",
        to: "const directoryId = directoryOf(core, nodeId);",
      },
    ],
  },
  {
    bug: "a copy of a data directory votes for the original from another address",
    packageName: "raft",
    patches: [
      {
        file: "address.ts",
        from: "const isLogged = isSameAddress(address, logged);",
        to: "const isLogged = true;",
      },
    ],
  },
  {
    bug: "a node that is catching up rejects its leader because of an outdated address",
    unreachable:
      "the simulated operator corrects every configuration file, which then admits the leader",
    packageName: "raft",
    patches: [
      {
        file: "address.ts",
        from: "(leads && core.followed?.nodeId === from && core.followed.address === address)",
        to: "false",
      },
    ],
  },
];
