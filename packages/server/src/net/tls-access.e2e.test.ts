/** Crosses each TLS setting with each kind of caller and each certificate. */
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { connect as connectTcp, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { connectionIdentityOf } from "@raftarium/grpc";
import { createAuthority } from "@raftarium/certificates/testing";
import { CertificateFiles } from "@raftarium/grpc/tls";
import { PEER_TLS_SERVER_NAME, mayBePeer } from "@raftarium/transport";
import { expect, onTestFinished, test } from "vitest";
import { validateConfig } from "../config/load.ts";
import { listenForConnections } from "./port.ts";
import { openCertificates } from "./tls-certificates.ts";
import { createTlsListener, userOfCertificate } from "./tls-listener.ts";

const directory = mkdtempSync(join(tmpdir(), "raftarium-tls-access-"));
const authority = createAuthority(directory);
const second = createAuthority(directory, "second");
const own = authority.node("own");
const member = authority.node("member");
const ann = authority.client("ann");

/** Each name is the certificate's common name. A name that begins with "second" is from the second CA. */
const CERTIFICATES = Object.entries({
  none: {},
  ann,
  member,
  "expired-ann": authority.expire(ann),
  "expired-member": authority.expire(member),
  stranger: authority.issue("stranger", {
    hosts: ["stranger.example"],
    usages: ["serverAuth", "clientAuth"],
  }),
  "client-on-host": authority.issue("client-on-host", {
    hosts: ["127.0.0.1"],
    usages: ["clientAuth"],
  }),
  "server-on-host": authority.issue("server-on-host", {
    hosts: ["127.0.0.1"],
    usages: ["serverAuth"],
  }),
  "second-client": second.client("second-client"),
  "second-member": second.node("second-member"),
}).map(([name, files]) => ({ name, secureContext: new CertificateFiles(files).context }));

const USERS = ["ann", "member", "stranger", "client-on-host"];
const WITH_USERS = USERS.map((name) => `${name} as ${name}`);
const ANYONE_WITHOUT_USER = CERTIFICATES.map(({ name }) => name);

const CLIENT_POLICIES = [
  { tls: { trustedCaFile: authority.file }, clients: WITH_USERS, peers: ["member"] },
  {
    tls: { trustedCaFile: authority.file, clientCertAuth: false },
    clients: ["none", ...WITH_USERS],
    peers: ["member"],
  },
  { tls: {}, clients: ANYONE_WITHOUT_USER, peers: [] },
];
const PEER_POLICIES = [
  { peerCa: "unset", peerTls: undefined, peers: undefined },
  { peerCa: "the same", peerTls: { trustedCaFile: authority.file }, peers: ["member", "stranger"] },
  { peerCa: "another", peerTls: { trustedCaFile: second.file }, peers: ["second-member"] },
];
const CASES = CLIENT_POLICIES.flatMap((client, at) =>
  PEER_POLICIES.flatMap((peer) =>
    [false, true].map((allowPlain) => ({
      ...client,
      ...peer,
      peers: peer.peers ?? client.peers,
      clientCertificates: ["required", "optional", "ignored"][at],
      allowPlain,
    })),
  ),
);

test.each(CASES)(
  "the port admits only the right callers (client certificates $clientCertificates, peer CA $peerCa, allowPlain $allowPlain)",
  async ({ tls, peerTls, allowPlain, clients, peers }) => {
    const listen = "127.0.0.1:7101";
    const base = { cluster: "test", id: 1, listen, dataDir: "data" };
    const settings = { tls: { ...own, ...tls, allowPlain }, peerTls };
    const source = { ...base, ...settings, peers: [{ id: 1, address: listen }] };
    const { config } = validateConfig(source, "node.yaml");
    /** Receives the admitted connection, or null after a refusal. */
    let decide: (connection: Socket | null) => void;
    const log = {
      warn(_fields: object, text = ""): void {
        if (text.startsWith("refused")) decide(null);
      },
    };
    const certificates = openCertificates(config)!;
    const port = await listenForConnections("127.0.0.1:0", (socket) => {
      // A listener logs a repeated refusal only once.
      createTlsListener(config, certificates, log, (connection) => decide(connection))(socket);
    });
    onTestFinished(() => port.close());
    const target = { host: "127.0.0.1", port: port.port };

    /** Returns the caller's permissions, or null if it is refused. */
    async function tryConnection(
      socket: Socket,
    ): Promise<{ isPeer: boolean; user: string } | null> {
      socket.on("error", () => undefined).write("PRI ");
      const connection = await new Promise<Socket | null>((resolve) => (decide = resolve));
      const caller = connectionIdentityOf(connection ?? undefined);
      const user = userOfCertificate({ caller } as never);
      const permissions = connection && {
        isPeer: mayBePeer(connection),
        user: user === undefined ? "" : ` as ${user}`,
      };
      await once(socket.destroy(), "close");
      return permissions;
    }
    async function listAdmitted(servername: string): Promise<string[]> {
      const admitted: string[] = [];
      for (const { name, secureContext } of CERTIFICATES) {
        const options = { ...target, secureContext, servername, rejectUnauthorized: false };
        const permissions = await tryConnection(connectTls(options));
        if (permissions === null) continue;
        expect(permissions.isPeer).toBe(servername === PEER_TLS_SERVER_NAME);
        admitted.push(name + permissions.user);
      }
      return admitted;
    }
    expect(await listAdmitted("localhost")).toEqual(clients);
    expect(await listAdmitted(PEER_TLS_SERVER_NAME)).toEqual(peers);
    expect(await tryConnection(connectTcp(target))).toEqual(
      allowPlain ? { isPeer: true, user: "" } : null,
    );
  },
);
