/** Bugs in knowing who a node is: its id alone doesn't say that it remembers what it promised. */
import type { Mutant } from "./mutant.ts";
import * as worlds from "./worlds.ts";

export const STRANGERS: readonly Mutant[] = [
  {
    bug: "a node that lost its data directory votes and acknowledges under its old id",
    world: worlds.LOST_DIRECTORIES,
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
    bug: "who founded a cluster of its own is taken for a member of another",
    world: worlds.SECOND_FOUNDERS,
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
    bug: "directories are forgotten when the members change",
    world: worlds.LOST_DIRECTORIES,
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
    world: worlds.COPIES,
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
    bug: "who catches up reads where members were long ago, and hears its leader no more",
    world: worlds.MOVES,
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
