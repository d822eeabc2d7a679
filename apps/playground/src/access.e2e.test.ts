/** Crosses the settings of the web UI's port and of an agent with each caller and credential. */
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import * as http from "node:http";
import * as https from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createAuthority } from "@raftarium/certificates/testing";
import { listenOnLoopback } from "@raftarium/grpc/testing/servers";
import { CertificateFiles } from "@raftarium/grpc/tls";
import { createSupervisor } from "@raftarium/supervisor";
import { expect, onTestFinished, test, vi } from "vitest";
import { parseAgentOptions } from "./agent/options.ts";
import { startAgentServer } from "./agent/server.ts";
import { parseAttachOptions } from "./attached/options.ts";
import { listenGateway } from "./gateway.ts";
import { startPlayground } from "./playground.ts";
import { STUB_WEB_UI } from "./testing/playground.ts";

type Headers = Record<string, string>;

const TOKEN = "a-token-that-is-long-enough";
const PROXY = "https://proxy.example";
const directory = mkdtempSync(join(tmpdir(), "raftarium-access-"));
const tokenFile = join(directory, "token");
writeFileSync(tokenFile, TOKEN);
const authority = createAuthority(directory);
const files = authority.node("server");
const { texts: trust } = new CertificateFiles({ trustedCaFile: authority.file });

/** Returns a function that sends a GET request. All requests but upgrades share one connection. */
function connect(port: number, isSecure: boolean) {
  const { Agent, get } = isSecure ? https : http;
  const agent = new Agent({ keepAlive: true, ...trust, servername: "localhost" });
  onTestFinished(() => agent.destroy());
  return async (headers: Headers, path = "/"): Promise<http.IncomingMessage> => {
    const request = get({ host: "127.0.0.1", port, path, headers, agent });
    const [response] = (await once(request, "response")) as [http.IncomingMessage];
    await once(response.resume(), "end");
    return response;
  };
}

const FOREIGN_CALLERS: Readonly<Record<string, Headers>> = {
  "another origin": { origin: "https://other.example" },
  "an opaque origin": { origin: "null" },
  "another local port": { origin: "http://localhost:1" },
  "a page at another address": { origin: "http://192.0.2.1" },
  "another site's form": {
    origin: "https://other.example",
    "sec-fetch-site": "cross-site",
    "sec-fetch-mode": "navigate",
  },
  "a name that begins like localhost": { host: "localhost.other.example" },
  "a rebound name": { host: "other.example" },
  "a forged proxy header": { host: "other.example", "x-forwarded-host": "proxy.example" },
  "another site's image": { "sec-fetch-site": "cross-site", "sec-fetch-mode": "no-cors" },
  "a sibling site's image": { "sec-fetch-site": "same-site", "sec-fetch-mode": "no-cors" },
};

const bearer = (token: string): Headers => ({ authorization: `Bearer ${token}` });
const wrongCredentialsFor = (token: string): Record<string, Headers> => ({
  none: {},
  empty: bearer(""),
  shorter: bearer(token.slice(0, -1)),
  longer: bearer(`${token}x`),
});

/** Returns each pair of a caller and a credential whose request does not get status 403. */
async function listAdmitted(
  send: (headers: Headers) => Promise<http.IncomingMessage>,
  callers: Record<string, Headers>,
  credentials: Record<string, Headers>,
): Promise<string[]> {
  const admitted: string[] = [];
  for (const [caller, headers] of Object.entries(callers)) {
    for (const [name, credential] of Object.entries(credentials)) {
      const { statusCode } = await send({ ...headers, ...credential });
      if (statusCode !== 403) admitted.push(`${caller} with ${name}`);
    }
  }
  return admitted;
}

const cross = (callers: readonly string[], credentials: readonly string[]): string[] =>
  callers.flatMap((caller) => credentials.map((name) => `${caller} with ${name}`));

test.each([
  { setting: "no setting" },
  { setting: "HTTPS", isSecure: true },
  { setting: "--listen", host: "127.0.0.1", needsToken: true },
  { setting: "--allow-origin", origins: [PROXY], needsToken: true },
  { setting: "credentials", holdsCredentials: true, needsToken: true },
  { setting: "HTTPS and --listen", isSecure: true, host: "127.0.0.1", needsToken: true },
  { setting: "Codespaces", codespaces: "true" },
  {
    setting: "Codespaces and --allow-origin",
    codespaces: "true",
    origins: [PROXY],
    needsToken: true,
  },
])("the web UI with $setting admits only the right callers", async (row) => {
  const { origins = [], host = null, isSecure = false, needsToken = false } = row;
  vi.stubEnv("CODESPACES", row.codespaces);
  onTestFinished(() => void vi.unstubAllEnvs());
  const certificate = isSecure ? new CertificateFiles(files) : null;
  const gateway = await listenGateway(0, origins, host, certificate, row.holdsCredentials);
  onTestFinished(() => gateway.close());
  const { port, scheme } = gateway;
  const send = connect(port, isSecure);
  const token = gateway.token?.text ?? TOKEN;
  const [setCookie = ""] = (await send({}, `/?token=${token}`)).headers["set-cookie"] ?? [];
  const [cookie = "", ...attributes] = setCookie.split("; ");
  const expected = ["Path=/", "HttpOnly", "SameSite=Lax", ...(isSecure ? ["Secure"] : [])];
  expect(attributes).toEqual(needsToken ? expected : []);

  const local = `localhost:${port}`;
  const callers = {
    "a program": {},
    "its page": { host: local, origin: `${scheme}://${local}` },
    "the proxy's page": { host: "proxy.example", origin: PROXY },
    "the other scheme": { host: local, origin: `${isSecure ? "http" : "https"}://${local}` },
    "a remapped port": { host: "192.0.2.1:1", origin: `${scheme}://192.0.2.1:1` },
    "another origin at a remapped port": { host: "192.0.2.1:1", origin: `${scheme}://192.0.2.1:2` },
    "another origin at the proxy": { host: "proxy.example", origin: "https://other.example" },
    "another site's image at the proxy": { host: "proxy.example", "sec-fetch-site": "cross-site" },
    ...FOREIGN_CALLERS,
  };
  const allowed = ["a program", "its page"];
  if (origins.length > 0) allowed.push("the proxy's page");
  if (row.codespaces !== undefined) allowed.push("the other scheme");
  if (needsToken) allowed.push("a remapped port");
  const right = { token: bearer(token), cookie: { cookie } };
  const all = {
    ...wrongCredentialsFor(token),
    "a wrong cookie": { cookie: `${cookie}x` },
    ...right,
  };
  expect(await listAdmitted(send, callers, all)).toEqual(
    cross(allowed, Object.keys(needsToken ? right : all)),
  );

  const upgrade = (headers: Headers) =>
    send({ ...headers, connection: "upgrade", upgrade: "websocket" });
  expect(await listAdmitted(upgrade, callers, { none: {}, cookie: { cookie } })).toEqual(
    cross(allowed, needsToken ? ["cookie"] : ["none", "cookie"]),
  );
  const openUrl = (headers: Headers) => send(headers, `/?token=${token}`);
  expect(await listAdmitted(openUrl, callers, { none: {} })).toEqual(cross(allowed, ["none"]));
  expect((await send({}, `/?token=${token}x`)).statusCode === 403).toBe(needsToken);
});

test.each([
  { flags: [], needsToken: false },
  { flags: ["--cacert", authority.file], needsToken: false },
  { flags: ["--user", "ann:secret"], needsToken: true },
  { flags: ["--token-file", tokenFile], needsToken: true },
  { flags: ["--agent-token-file", tokenFile], needsToken: true },
  { flags: ["--cert", files.certFile, "--key", files.keyFile], needsToken: true },
])(
  "attach with $flags.0 requires the web UI's token: $needsToken",
  async ({ flags, needsToken }) => {
    const node = http.createServer();
    onTestFinished(() => void node.close());
    const address = `127.0.0.1:${await listenOnLoopback(node)}`;
    const options = await parseAttachOptions([address, "--port=0", ...flags]);
    const playground = await startPlayground({ ...options, report() {} }, () => ({
      freshDir: directory,
      nodeProgram: () => Promise.resolve(""),
      page: () => Promise.resolve(STUB_WEB_UI),
    }));
    onTestFinished(() => playground.close());
    expect((await connect(playground.port, false)({})).statusCode).toBe(needsToken ? 403 : 200);
  },
);

const AGENT_SETTINGS = [false, true].flatMap((hasToken) =>
  [false, true].map((isSecure) => ({ hasToken, isSecure })),
);

test.each(AGENT_SETTINGS)(
  "an agent admits only the right callers (token $hasToken, TLS $isSecure)",
  async ({ hasToken, isSecure }) => {
    const supervisor = createSupervisor({ onChange: () => undefined });
    const security = { token: hasToken ? TOKEN : null, tls: isSecure ? files : null };
    const options = { files: [], host: "127.0.0.1", port: 0, ...security };
    const { port, close } = await startAgentServer(supervisor, options);
    onTestFinished(async () => void (await Promise.all([close(), supervisor.close()])));
    const callers = { "a program": {}, ...FOREIGN_CALLERS };
    const credentials = { ...wrongCredentialsFor(TOKEN), token: bearer(TOKEN) };
    // A web page cannot know the token, so the token replaces the origin check.
    expect(await listAdmitted(connect(port, isSecure), callers, credentials)).toEqual(
      hasToken
        ? cross(Object.keys(callers), ["token"])
        : cross(["a program"], Object.keys(credentials)),
    );
  },
);

test.each(AGENT_SETTINGS)(
  "an agent listens beyond loopback only with both protections (token $hasToken, TLS $isSecure)",
  ({ hasToken, isSecure }) => {
    const stderr = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    onTestFinished(() => stderr.mockRestore());
    const parse = (host: string): string => {
      const token = hasToken ? ["--token-file", tokenFile] : [];
      const tls = isSecure ? ["--cert", files.certFile, "--key", files.keyFile] : [];
      try {
        parseAgentOptions(["node.yaml", "--listen", `${host}:7090`, ...token, ...tls]);
        return "accepted";
      } catch (error) {
        return (error as Error).message;
      }
    };
    for (const host of ["127.0.0.2", "localhost", "[::1]"]) expect(parse(host)).toBe("accepted");
    for (const host of ["0.0.0.0", "[::]", "192.0.2.1", "host.example"])
      expect(parse(host)).toContain(hasToken && isSecure ? "accepted" : "anyone who can reach");
  },
);
