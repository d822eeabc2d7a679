/** Looks at one address, again and again: which node is there, whether it answers, and what its clock says. */
import { create } from "@bufbuild/protobuf";
import {
  Client,
  Metadata,
  credentials,
  status as Status,
  type ChannelCredentials,
  type ServiceError,
} from "@grpc/grpc-js";
import { NO_TOKEN } from "@raftarium/client/login";
import { Auth, Cluster as EtcdCluster } from "@raftarium/protocol/etcd";
import { callUnary } from "@raftarium/grpc";
import { ATTACH_HEADER, TOKEN_HEADER } from "@raftarium/protocol/headers";
import { ObserverService, type GetProcessResponse } from "@raftarium/protocol/observer";
import { nowUs, sleep } from "../base/clock.ts";
import { hostIn, identityOf, type CertificateFiles } from "@raftarium/grpc/tls";
import { lookAtEtcd, type EtcdSight, type Query } from "./etcd.ts";
import type { LinkOptions } from "../cluster/node-link.ts";

const LOOK_MS = 1_000;
/** Without a pause: the quickest answer says most about its clock. */
const FIRST_LOOKS = 5;
/** Longer than a lost packet takes to be sent again. */
const ANSWER_MS_MAX = 2_000;

/** What was found at an address. */
export type Sight =
  | {
      readonly kind: "node";
      readonly nodeId: number;
      /** null: it is of a version that doesn't report it. */
      readonly process: GetProcessResponse | null;
      readonly askedUs: number;
      readonly answeredUs: number;
    }
  | EtcdSight
  /** The machine answers, and nothing listens there. */
  | { readonly kind: "nothing"; readonly cause: string }
  | { readonly kind: "silence"; readonly cause: string };

export interface Looking {
  readonly address: string;
  /** Looks at once. */
  hurry(): void;
  close(): void;
}

/** grpc-js waits longer and longer before it tries again, and reports the last error meanwhile. */
const RETRYING = {
  "grpc.initial_reconnect_backoff_ms": LOOK_MS / 2,
  "grpc.max_reconnect_backoff_ms": LOOK_MS,
  // By default the name that is asked for is the host, also where that is an IP address.
  "grpc.ssl_target_name_override": "node.invalid",
};

function trustIn(address: string, certificates?: CertificateFiles): ChannelCredentials {
  if (certificates === undefined) return credentials.createInsecure();
  const checkServerIdentity = identityOf(hostIn(address));
  return credentials.createFromSecureContext(certificates.context, { checkServerIdentity });
}

export function keepLooking(
  address: string,
  access: Pick<LinkOptions, "token" | "login" | "certificates">,
  onSight: (sight: Sight) => void,
): Looking {
  const dial = (): Client => new Client(address, trustIn(address, access.certificates), RETRYING);
  let client = dial();
  const closed = new AbortController();
  const { signal } = closed;
  let quickLooks = FIRST_LOOKS;
  /** null: not known, or it may be another by now. */
  let nodeId: number | null = null;
  let hurry: (() => void) | null = null;

  async function follow(): Promise<void> {
    while (!signal.aborted) {
      const rushed = new Promise<void>((resolve) => {
        hurry = resolve;
      });
      const sight = await look(queryOf(client, access), address, nodeId);
      nodeId = sight.kind === "node" ? sight.nodeId : null;
      if (signal.aborted) return;
      onSight(sight);
      if (sight.kind === "silence") {
        // What was lost on its way keeps an old connection silent for long.
        client.close();
        client = dial();
      }
      quickLooks -= 1;
      if (sight.kind !== "node" || quickLooks <= 0) await Promise.race([sleep(LOOK_MS), rushed]);
    }
  }

  void follow();
  return {
    address,
    hurry: () => hurry?.(),
    close() {
      closed.abort();
      client.close();
    },
  };
}

function queryOf(client: Client, { token, login }: Pick<LinkOptions, "token" | "login">): Query {
  const settings = (userToken: string) => {
    const metadata = new Metadata();
    if (token !== undefined) metadata.set(ATTACH_HEADER, token);
    if (userToken !== "") metadata.set(TOKEN_HEADER, userToken);
    return { metadata, deadline: Date.now() + ANSWER_MS_MAX };
  };
  return (method) => {
    const request = (userToken: string) =>
      callUnary(client, method, create(method.input), settings(userToken));
    if (login === undefined) return request("");
    return login.send(request, (user) =>
      callUnary(client, Auth.method.authenticate, user, settings("")),
    );
  };
}

async function look(query: Query, address: string, knownId: number | null): Promise<Sight> {
  const askedUs = nowUs();
  try {
    const process = await query(ObserverService.method.getProcess);
    const nodeId = Number(process.nodeId);
    return { kind: "node", nodeId, process, askedUs, answeredUs: nowUs() };
  } catch (error) {
    const { code, details } = error as ServiceError;
    if (code !== Status.UNIMPLEMENTED) return blindness(error, address);
    // Nodes of 0.1.0 know the service, and not yet this call.
    if (details.includes("unknown service")) {
      return lookAtEtcd(query).catch((again: unknown) => blindness(again, address));
    }
    // It lives. To ask more each time would be a client's request, which the page shows.
    if (knownId !== null) {
      return { kind: "node", nodeId: knownId, process: null, askedUs, answeredUs: nowUs() };
    }
  }
  try {
    const { header } = await query(EtcdCluster.method.memberList);
    const nodeId = Number(header?.memberId);
    return { kind: "node", nodeId, process: null, askedUs, answeredUs: nowUs() };
  } catch (error) {
    return blindness(error, address);
  }
}

function blindness(error: unknown, address: string): Sight {
  const { code, details } = error as ServiceError;
  if (details.includes("ECONNREFUSED")) {
    return { kind: "nothing", cause: `nothing listens at ${address}` };
  }
  if (details === NO_TOKEN) {
    return { kind: "silence", cause: "auth is enabled: expected --user NAME, got none" };
  }
  const isLate = code === Status.DEADLINE_EXCEEDED || code === Status.CANCELLED;
  const cause = isLate ? `${address} is paused, cut off from here, or gone` : details;
  return { kind: "silence", cause };
}
