/** Defines the `status`, `move-leader` and `member` commands. */
import { setTimeout } from "node:timers/promises";
import { formatSize } from "@raftarium/bytes";
import { formatCallFailure } from "@raftarium/client";
import type { Outcome, RaftClient, StatusOfEndpoint } from "@raftarium/client";
import type { Member, MemberAddResponse } from "@raftarium/protocol/etcd";
import { MEMBER_ID_HEADER } from "@raftarium/protocol/headers";
import { MembershipService } from "@raftarium/protocol/machine";
import { shellQuote } from "@raftarium/system/command-line";
import type { Command } from "commander";
import { DEFAULT_ENDPOINTS } from "../endpoints.ts";
import { EXIT_CODE, type ExitCode } from "../exit-code.ts";
import type { RunCommand, CommandContext, GlobalOptions } from "../context.ts";
import {
  parseNodeIds,
  parseInteger,
  parseMemberId,
  formatTableLines,
  memberIdJson,
} from "../text.ts";

const WATCH_INTERVAL_MS = 1000;
/** The default timeout of `status` is short, because one paused node delays the whole table. */
const STATUS_TIMEOUT_MS = 2000;
const LOOPBACK_ADDRESS = /^(localhost|127\.[\d.]+|\[::1\]):\d+$/;
const CLEAR_SCREEN = "\u001B[2J\u001B[H";

export function addClusterCommands(program: Command, run: RunCommand): void {
  program
    .command("status")
    .description("Print the status of each endpoint")
    .option("--watch", "refresh every second until interrupted")
    .addHelpText(
      "after",
      "\nThe exit code is 0 if at least one endpoint responds, even if the cluster has no quorum.\n" +
        "To check whether a node can serve requests, use its HTTP endpoint /readyz.",
    )
    .action(({ watch = false }: { readonly watch?: boolean }) =>
      run((context) => status(context, watch)),
    );
  program
    .command("move-leader")
    .description("Transfer leadership to another voting member")
    .argument("<node>", "ID of the new leader", parseMemberId)
    .action((nodeId: bigint) =>
      run(({ callCluster: callNodes }) =>
        callNodes(
          (client) => client.moveLeader(nodeId),
          () => `Node ${nodeId} leads.`,
          () => ({ leaderId: memberIdJson(nodeId) }),
        ),
      ),
    );
  addMemberCommands(program.command("member").description("Membership related commands"), run);
}

function addMemberCommands(member: Command, run: RunCommand): void {
  /** Runs a membership request and prints the resulting member list. */
  const members = (send: (client: RaftClient) => Promise<Outcome<Members>>): Promise<void> =>
    run(({ callCluster: callNodes }) => callNodes(send, membersText, membersJson));
  member
    .command("list")
    .description("List all members of the cluster")
    .action(() => members((client) => client.memberList({ linearizable: true })));
  member
    .command("add")
    .description("Add a member to the cluster")
    .argument("<address>", "host:port of the new member; separate multiple addresses with commas")
    .option("--learner", "add the member as a learner, which does not vote until it is promoted")
    .option("--id <id>", "ID of the new member (default: chosen by the cluster)", parseInteger(1))
    .addHelpText(
      "after",
      "\nThe command prints the new node's configuration and the next steps on standard error.\n\n" +
        "Example:\n  raft-client member add 127.0.0.1:7106 --id 6 --learner",
    )
    .action((address: string, options: { readonly learner?: boolean; readonly id?: number }) => {
      const { learner: isLearner = false, id } = options;
      const peerURLs = urlsOf(address);
      const headers = id === undefined ? {} : { [MEMBER_ID_HEADER]: `${id}` };
      return run(async ({ callCluster, io, options: connection }) => {
        let steps = "";
        let cluster: string | null = null;
        const exitCode = await callCluster(
          async (client) => {
            const added = await client.memberAdd({ peerURLs, isLearner }, { headers });
            if (added.outcome === "ok") cluster = await readClusterName(client);
            return added;
          },
          (added) => {
            steps = joinSteps(added, cluster, connection);
            return membersText(added);
          },
          membersJson,
        );
        if (steps !== "") io.printError(steps);
        return exitCode;
      });
    });
  member
    .command("promote")
    .description("Promote a learner to a voting member")
    .argument("<node>", "member ID", parseMemberId)
    .action((ID: bigint) => members((client) => client.memberPromote({ ID })));
  member
    .command("voters")
    .description("Set the voting members in one joint consensus change; all others become learners")
    .argument("<nodes>", "comma-separated member IDs, such as 1,2,3", parseNodeIds)
    .action((ids: readonly number[]) =>
      run(({ callCluster }) =>
        callCluster(
          (client) => setVoters(client, ids),
          (listed) => (listed === null ? `The voters are ${ids.join()}.` : membersText(listed)),
          (listed) => (listed === null ? {} : membersJson(listed)),
        ),
      ),
    );
  member
    .command("update")
    .description("Update the address of a member, before or after it moves")
    .argument("<node>", "member ID", parseMemberId)
    .argument("<address>", "new host:port of the member; separate multiple addresses with commas")
    .action((ID: bigint, address: string) =>
      members((client) => client.memberUpdate({ ID, peerURLs: urlsOf(address) })),
    );
  member
    .command("remove")
    .description("Remove a member from the cluster")
    .argument("<node>", "member ID", parseMemberId)
    .action((ID: bigint) => members((client) => client.memberRemove({ ID })));
}

/** Returns the resulting members, or null if the change succeeded but they cannot be read. */
async function setVoters(
  client: RaftClient,
  ids: readonly number[],
): Promise<Outcome<Members | null>> {
  const changed = await client.setVoters({ nodeIds: ids.map(BigInt) });
  if (changed.outcome !== "ok") return changed;
  const listed = await client.memberList({ linearizable: true });
  return listed.outcome === "ok" ? listed : { ...changed, value: null };
}

function urlsOf(addresses: string): string[] {
  return addresses
    .split(",")
    .map((address) => (/^https?:\/\//.test(address) ? address : `http://${address}`));
}

function addressesOf({ peerURLs }: Member): string[] {
  return peerURLs.map((url) => url.replace(/^https?:\/\//, ""));
}

/** Returns null if no node says it, as etcd and earlier releases do not. */
async function readClusterName(client: RaftClient): Promise<string | null> {
  const read = await client.call(MembershipService.method.getClusterName, {});
  return read.outcome === "ok" ? read.value.name : null;
}

/** Returns the flags with which another command connects in the same way. They omit the password. */
function formatConnectionFlags({ endpoints, cacert, cert, key, user }: GlobalOptions): string {
  const credentials = Object.entries({ cacert, cert, key, user: user?.name }).map(([name, value]) =>
    value === undefined ? "" : ` --${name} ${shellQuote(value)}`,
  );
  // A shell would take the brackets of an IPv6 address for a pattern.
  const list = endpoints.join().includes("[") ? shellQuote(endpoints.join()) : endpoints.join();
  const addresses = endpoints === DEFAULT_ENDPOINTS ? "" : ` --endpoints ${list}`;
  return addresses + credentials.join("");
}

/** Returns a new member's configuration, and the commands that complete its addition. */
function joinSteps(
  { member, members }: MemberAddResponse,
  cluster: string | null,
  connection: GlobalOptions,
): string {
  if (member === undefined) return "";
  const { ID: id, isLearner } = member;
  const promotion = `Promote it once it has caught up:\n  raftarium client${formatConnectionFlags(connection)} member promote ${id}`;
  return `
Save this as node${id}.yaml, and add a member's other keys, such as stateMachine, tls, peerTls and attach:

cluster: ${cluster === null ? "# as in a member's file" : JSON.stringify(cluster)}
id: ${id}
listen: "${addressesOf(member)[0]}"
dataDir: node-${id}
join: true
peers:
${members.map((peer) => `  - { id: ${peer.ID}, address: "${addressesOf(peer).join()}" }`).join("\n")}

Start the node:
  raftarium node --config node${id}.yaml${isLearner ? `\n${promotion}` : ""}${formatLoopbackWarning(member, members)}`;
}

function hasOnlyLoopback(member: Member): boolean {
  return addressesOf(member).every((address) => LOOPBACK_ADDRESS.test(address));
}

/** Returns a warning if the new member may run on another host, and some members are only local. */
function formatLoopbackWarning(added: Member, members: readonly Member[]): string {
  const ids = members.filter(hasOnlyLoopback).map(({ ID }) => ID);
  if (ids.length === 0 || hasOnlyLoopback(added)) return "";
  return `

warning: from another host, node ${added.ID} cannot reach the loopback address of node ${ids.join(", ")}.
First move each such member to an address that other hosts can reach (docs/guides/membership.md#move-a-node),
and use that address in peers above.`;
}

interface Members {
  readonly members: readonly Member[];
}

const membersText = ({ members }: Members): string =>
  formatTableLines(
    ["NODE", "NAME", "ADDRESS", "KIND"],
    members.map(({ ID, name, peerURLs, isLearner }) => {
      return [ID, name, peerURLs.join(" "), isLearner ? "learner" : "voter"];
    }),
  ).join("\n");

const membersJson = ({ members }: Members): object => ({
  members: members.map(({ ID, name, peerURLs, isLearner }) => {
    return { nodeId: memberIdJson(ID), name, peerURLs, learner: isLearner };
  }),
});

/** Prints the status of each endpoint. Returns `EXIT_CODE.failed` if no endpoint responds. */
function status(
  { io, options, withClient, json, line, createStopSignal }: CommandContext,
  watch: boolean,
): Promise<ExitCode> {
  // The timeout also covers the login, which is a request of its own.
  const requestCount = options.user === undefined ? 1 : 2;
  const timeoutMs = options.waitMsMax ?? requestCount * STATUS_TIMEOUT_MS;
  const usesDefaultEndpoints = options.endpoints === DEFAULT_ENDPOINTS;
  const signal = createStopSignal();
  return withClient(async (client) => {
    for (;;) {
      const allStatuses = await client.status({ timeoutMs });
      const statuses = usesDefaultEndpoints
        ? await withoutUnusedPorts(client, allStatuses)
        : allStatuses;
      // Print nothing more if Ctrl-C interrupted the requests.
      if (watch && signal.aborted) return EXIT_CODE.ok;
      if (watch && io.terminal && options.output === "text") io.write(CLEAR_SCREEN);
      if (options.output === "json") json(statuses.map(statusJson));
      else line([...statusTable(statuses), ...nodeErrors(statuses)].join("\n"));
      const anyResponded = statuses.some(({ outcome }) => outcome.outcome === "ok");
      if (!watch) return anyResponded ? EXIT_CODE.ok : EXIT_CODE.failed;
      // Ignore the timer's rejection on abort, because the next line checks the signal.
      await setTimeout(WATCH_INTERVAL_MS, null, { signal }).catch(() => null);
      if (signal.aborted) return EXIT_CODE.ok;
    }
  });
}

/**
 * Drops the unreachable endpoints whose port no member uses, because the default endpoints are only
 * a guess.
 */
async function withoutUnusedPorts(
  client: RaftClient,
  statuses: readonly StatusOfEndpoint[],
): Promise<readonly StatusOfEndpoint[]> {
  const unreachable = statuses.filter(({ outcome }) => outcome.outcome !== "ok");
  if (unreachable.length === 0 || unreachable.length === statuses.length) return statuses;
  const listed = await client.memberList({ linearizable: false });
  if (listed.outcome !== "ok") return statuses;
  // Compare only ports, because a member may advertise another name for this host.
  const ports = new Set(
    listed.value.members.flatMap(({ peerURLs }) => peerURLs.map((url) => new URL(url).port)),
  );
  return statuses.filter(
    (each) => !unreachable.includes(each) || ports.has(new URL(`http://${each.endpoint}`).port),
  );
}

function statusJson({ endpoint, outcome }: StatusOfEndpoint): object {
  if (outcome.outcome !== "ok") return { endpoint, error: formatCallFailure(outcome) };
  const { header, leader, ...node } = outcome.value;
  return {
    endpoint,
    nodeId: memberIdJson(header?.memberId),
    leader: leader !== 0n && leader === header?.memberId,
    leaderId: memberIdJson(leader),
    learner: node.isLearner,
    term: Number(node.raftTerm),
    commitIndex: Number(node.raftIndex),
    appliedIndex: Number(node.raftAppliedIndex),
    revision: Number(header?.revision ?? 0n),
    diskBytes: Number(node.dbSize),
    errors: node.errors,
    release: node.raftariumVersion || undefined,
  };
}

function statusTable(statuses: readonly StatusOfEndpoint[]): readonly string[] {
  const header = "ENDPOINT NODE ROLE TERM COMMITTED APPLIED REVISION DISK RELEASE".split(" ");
  const rows = statuses.map(({ endpoint, outcome }) => {
    if (outcome.outcome !== "ok") return [endpoint, "-", formatCallFailure(outcome)];
    const { header: about, leader, isLearner, ...node } = outcome.value;
    const { memberId = 0n, revision = 0n } = about ?? {};
    const nonLeaderRole = isLearner ? "learner" : leader === 0n ? "no leader" : "follower";
    const role = leader !== 0n && leader === memberId ? "leader" : nonLeaderRole;
    const { raftTerm, raftIndex, raftAppliedIndex, dbSize } = node;
    const disk = formatSize(Number(dbSize));
    const position = [raftTerm, raftIndex, raftAppliedIndex, revision];
    return [endpoint, memberId, role, ...position, disk, node.raftariumVersion || "-"];
  });
  return formatTableLines(header, rows);
}

/**
 * Returns the distinct errors that the nodes report, except "no leader", which the table already
 * shows.
 */
function nodeErrors(statuses: readonly StatusOfEndpoint[]): readonly string[] {
  const errors = statuses.flatMap(({ outcome }) =>
    outcome.outcome === "ok" ? outcome.value.errors : [],
  );
  return [...new Set(errors)].filter((text) => text !== "etcdserver: no leader");
}
