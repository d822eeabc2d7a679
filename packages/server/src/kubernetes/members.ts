/** What a pod asks of the cluster: to be a member, to vote, and not to be one any more. */
import { setTimeout as sleep } from "node:timers/promises";
import { explain, type ClientUser, type Outcome } from "@raftarium/client";
import { connectNodes, type Connection } from "@raftarium/client/connect";
import { credentialsOf } from "@raftarium/client/credentials";
import type { Member } from "@raftarium/protocol/etcd";
import type { NodeConfig } from "../config/load.ts";
import { clientFilesOf } from "../net/tls-certificates.ts";

const RETRY_MS = 500;
/** Two of the longest election timeouts, and a change that waits for another. */
const ANSWER_MS_MAX = 5000;

export interface Members {
  /**
   * Whether they have this member, as those of a first start have each other.
   *
   * @param unanswered what counts if none of them answers; `false`: it waits until one does
   */
  count(id: number, unanswered: boolean): Promise<boolean>;
  /** Resolves once there is a learner at this address that never ran, with its id and the other members. */
  join(address: string): Promise<{ readonly id: number; readonly peers: NodeConfig["peers"] }>;
  /** Asks once: it is refused while the learner is behind. */
  promote(id: number): Promise<void>;
  /** Resolves once it is none, or rejects, saying why, when the time is over. */
  remove(id: number, msMax: number): Promise<void>;
  close(): void;
}

/** @param say what is waited for, each time that it changes */
export function askMembers(
  config: Pick<NodeConfig, "tls">,
  addresses: readonly string[],
  say: (text: string) => void,
): Members {
  const { client, close }: Connection = connectNodes(addresses, {
    tls: clientFilesOf(config),
    program: "kubernetes",
    timeoutMs: ANSWER_MS_MAX,
    user: ownUser(process.env),
  });
  const list = () => client.memberList({ linearizable: true });
  let said = "";
  const wait = async (outcome: Outcome<unknown>): Promise<void> => {
    const text = outcome.outcome === "ok" ? "" : explain(outcome);
    if (text !== said && text !== "") say(text);
    said = text;
    await sleep(RETRY_MS);
  };

  return {
    async count(id, unanswered) {
      for (;;) {
        // Without a leader, too: at a first start there is none.
        const listed = await client.memberList({}, { attemptsMax: addresses.length });
        if (listed.outcome === "ok") {
          return listed.value.members.some(({ ID }) => ID === BigInt(id));
        }
        if (unanswered) return true;
        await wait(listed);
      }
    },
    async join(address) {
      const peerURLs = [`http://${address}`];
      for (;;) {
        const listed = await list();
        const members = listed.outcome === "ok" ? listed.value.members : [];
        const own = members.find((member) => addressOf(member) === address);
        const peers = peersOf(members, own);
        // A member without a name never ran: an earlier attempt added it.
        if (own?.name === "") return { id: Number(own.ID), peers };
        if (own !== undefined) {
          // The pod's former self lost its data, or was left behind.
          await wait(await client.memberRemove({ ID: own.ID }));
          continue;
        }
        const added =
          listed.outcome === "ok" ? await client.memberAdd({ peerURLs, isLearner: true }) : listed;
        if (added.outcome === "ok") return { id: Number(added.value.member?.ID), peers };
        await wait(added);
      }
    },
    async promote(id) {
      await client.memberPromote({ ID: BigInt(id) });
    },
    async remove(id, msMax) {
      const until = performance.now() + msMax;
      for (;;) {
        const removed = await client.memberRemove({ ID: BigInt(id) });
        if (removed.outcome === "ok" || removed.code === "not found") return;
        if (performance.now() > until) throw new Error(explain(removed));
        await wait(removed);
      }
    },
    close,
  };
}

function peersOf(members: readonly Member[], own: Member | undefined): NodeConfig["peers"] {
  const others = members.filter((member) => member !== own);
  return others.map((member) => ({ id: Number(member.ID), address: addressOf(member) }));
}

const addressOf = ({ peerURLs }: Member): string => (peerURLs[0] ?? "").replace(/^https?:\/\//, "");

/** Returns the user for a cluster with auth enabled, from RAFTARIUM_USER and RAFTARIUM_PASSWORD. */
function ownUser({
  RAFTARIUM_USER,
  RAFTARIUM_PASSWORD,
}: NodeJS.ProcessEnv): ClientUser | undefined {
  const user = credentialsOf({}, { RAFTARIUM_USER, RAFTARIUM_PASSWORD });
  return user && { name: user.name, password: user.password ?? "" };
}
