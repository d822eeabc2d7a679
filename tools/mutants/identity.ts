/**
 * Mutants for node identity. A node id alone does not prove that the node still has its votes and
 * acknowledged entries.
 */
import { WITHOUT_SCENARIO, withFaults, type Mutant } from "./mutant.ts";

export const IDENTITY_MUTANTS: readonly Mutant[] = [
  {
    bug: "a node that lost its data directory votes and acknowledges under its old id",
    packageName: "raft",
    patches: [
      {
        file: "identity.ts",
        from: "expected === directoryId);",
        to: "true);",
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
    packageName: "node",
    patches: [
      {
        file: "addresses/address-filter.ts",
        from: "const isLogged = book.isLogged(from, address);",
        to: "const isLogged = true;",
      },
    ],
  },
  {
    bug: "a copy that its own log places elsewhere gets the vote of a lagging node",
    packageName: "node",
    patches: [
      {
        file: "addresses/address-filter.ts",
        from: "if (isUnlisted) return message.preVote &&",
        to: "if (false) return message.preVote &&",
      },
      { file: "addresses/address-filter.ts", from: "if (book.isUnlisted) return [];", to: "" },
    ],
  },
  {
    bug: "a leader moves a member to a copy of it without joint consensus",
    packageName: "node",
    patches: [
      {
        file: "addresses/address-filter.ts",
        from: "proposeMove(core, from, address, false)",
        to: "proposeMove(core, from, address, true)",
      },
    ],
  },
  {
    bug: "a voter that has missed a move ignores the moved candidate",
    packageName: "node",
    overrides: {
      ...withFaults("move", "crash", "isolate node"),
      nodeCount: 3,
      preVoteTieBreak: false,
    },
    patches: [
      {
        file: "addresses/address-filter.ts",
        from: "return isLogged || hasNewerLog(message, this.#core.status());",
        to: "return isLogged;",
      },
    ],
  },
  {
    bug: "a node that is catching up rejects its leader because of an outdated address",
    packageName: "node",
    patches: [
      {
        file: "addresses/address-filter.ts",
        from: "return isLogged || !isUnlisted || this.#requesters.get(from)?.address === sender.address;",
        to: "return isLogged;",
      },
    ],
  },
  {
    bug: "a node that joins a recovered cluster takes the old cluster id from the log",
    packageName: "raft",
    patches: [
      {
        file: "identity.ts",
        from: "return wasAdded ? committed.identities.clusterId : 0;",
        to: "return committed.identities.clusterId;",
      },
    ],
  },
  {
    bug: "a file that lists only some members changes the voters",
    packageName: "node",
    patches: [
      {
        file: "startup.ts",
        from: "if (record !== null) return record;",
        to: "if (record !== null) return join ? record : { ...record, founders: peers };",
      },
    ],
  },
  {
    bug: "join: true makes a founder forget its voters",
    packageName: "node",
    patches: [
      {
        file: "startup.ts",
        from: "if (isBlank(recovered)) {",
        to: "if (join && record !== null) return { ...record, founders: {} };\n  if (isBlank(recovered)) {",
      },
    ],
  },
  {
    bug: "an upgrade takes the founders from a partial file",
    packageName: "node",
    overrides: WITHOUT_SCENARIO,
    patches: [{ file: "startup.ts", from: "{ ...peers, ...lastPeers }", to: "peers" }],
  },
  {
    bug: "no directory is registered while a founder has not started",
    packageName: "raft",
    patches: [{ file: "identity.ts", from: "return hasWaited &&", to: "return false &&" }],
  },
  {
    bug: "an edited file declares a move without a unanimous election",
    packageName: "node",
    patches: [
      {
        file: "addresses/address-filter.ts",
        from: "  const book = new AddressBook(",
        to: "  options = { ...options, forcesMove: true };\n  const book = new AddressBook(",
      },
    ],
  },
  {
    bug: "two members that swap their addresses never reach the log",
    packageName: "raft",
    patches: [
      {
        file: "membership.ts",
        from: "addresses[nodeId] === address)",
        to: "Object.values(addresses).includes(address))",
      },
    ],
  },
];
