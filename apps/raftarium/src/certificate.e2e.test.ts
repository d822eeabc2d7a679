/** Tests `raftarium certificate`. OpenSSL verifies its certificates, and creates foreign ones. */
import { spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeEach, expect, onTestFinished, test, vi, type TestContext } from "vitest";
import { certificate } from "./certificate.ts";
import { init } from "./init.ts";

const DAY_MS = 24 * 60 * 60 * 1000;
const LOOPBACK = "DNS:localhost, IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1";
const REQUEST = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 3650";

let directory: string;
let output: string;

beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), "raftarium-certificate-"));
  for (const stream of [process.stdout, process.stderr]) {
    const spy = vi.spyOn(stream, "write").mockImplementation((chunk) => {
      output += String(chunk);
      return true;
    });
    onTestFinished(() => spy.mockRestore());
  }
});

function run(line: string): Promise<number> {
  output = "";
  return certificate([...line.split(" "), "--dir", directory]);
}

const pathOf = (file: string): string => join(directory, file);
const read = (file: string): string => fs.readFileSync(pathOf(file), "utf8");
const load = (name: string): X509Certificate => new X509Certificate(read(`${name}.crt`));
const readAll = (): Record<string, string> =>
  Object.fromEntries(fs.readdirSync(directory).map((file) => [file, read(file)]));

function openssl({ skip }: TestContext, line: string): string {
  const { error, status, stdout, stderr } = spawnSync("openssl", line.split(" "), {
    cwd: directory,
  });
  skip(error !== undefined && process.env["CI"] !== "true", "the test needs openssl");
  expect(status, String(stderr)).toBe(0);
  return String(stdout);
}

test("every certificate of init is renewed with its key and its names, and passes strict verification", async (context) => {
  const long = `${"a".repeat(60)}.corp.example`;
  const hosts = ["Pi1", "db1.example.", long, "10.0.0.2", "fd00::3"];
  expect(await init([directory, "--hosts", hosts.join()], "raftarium")).toBe(0);
  const names = [...hosts.slice(0, -1), "[fd00::3]", "client", "ca"];
  const verify = `verify -x509_strict -CAfile ca.crt ${names.join(".crt ")}.crt`;
  openssl(context, verify);
  const [files, before] = [readAll(), names.map(load)];
  expect(load("db1.example.").subjectAltName).toBe(`DNS:db1.example, ${LOOPBACK}`);
  expect(load(long).subject).toBe(`CN=${long.slice(0, 64)}`);

  for (const line of [`node ${hosts.join(" ")}`, "client client", "ca"]) {
    expect(await run(line), output).toBe(0);
    openssl(context, verify);
  }
  const changed = Object.entries(readAll()).filter(([file, text]) => files[file] !== text);
  expect(changed.map(([file]) => file).toSorted()).toEqual(names.map((n) => `${n}.crt`).toSorted());
  for (const [at, name] of names.entries()) {
    const { subject, subjectAltName, keyUsage, publicKey } = before[at]!;
    expect(load(name)).toMatchObject({ subject, subjectAltName, keyUsage });
    expect(load(name).publicKey.equals(publicKey)).toBe(true);
  }
});

test("--hosts adds names, and a renewal keeps them and the file's permissions", async () => {
  await run("ca");
  await run("node pi4 --hosts PI4.example.,10.0.0.4");
  fs.chmodSync(pathOf("pi4.crt"), 0o640);
  const { mode } = fs.statSync(pathOf("pi4.crt"));
  await run("node pi4 --hosts lb --days 30");
  expect(load("pi4").subjectAltName).toBe(
    `DNS:pi4, DNS:pi4.example, IP Address:10.0.0.4, ${LOOPBACK}, DNS:lb`,
  );
  expect((load("pi4").validToDate.getTime() - Date.now()) / DAY_MS).toBeCloseTo(30, 1);
  expect(fs.statSync(pathOf("pi4.crt")).mode).toBe(mode);
});

test("a CA and a certificate from OpenSSL are renewed, and then pass strict verification", async (context) => {
  openssl(context, `${REQUEST} -subj /O=Corp/CN=CA -keyout ca.key -out ca.crt`);
  openssl(
    context,
    `${REQUEST} -CA ca.crt -CAkey ca.key -subj /CN=node -keyout node.key -out node.crt ` +
      "-addext basicConstraints=critical,CA:FALSE -addext subjectAltName=DNS:a.example.,DNS:my_host",
  );
  expect([await run("client ann"), output]).toEqual([0, expect.stringContaining("no keyUsage")]);
  openssl(context, "verify -CAfile ca.crt ann.crt");
  await run("ca");
  openssl(context, "verify -x509_strict -CAfile ca.crt node.crt ann.crt");
  await run("node node");
  openssl(context, "verify -x509_strict -CAfile ca.crt node.crt");
  expect(load("node").subjectAltName).toBe("DNS:a.example., DNS:my_host");
  expect(load("node").keyUsage).toBeUndefined();
});

test("a renewal with a new key keeps the whole subject and every kind of name", async (context) => {
  await run("ca");
  const names =
    "URI:spiffe://corp.example/app,DNS:App.example,IP:::ffff:10.0.0.1,IP:fd00:0:0:1::,email:a@corp.example," +
    "otherName:1.3.6.1.4.1.311.20.2.3;UTF8:app@corp,RID:1.2.3";
  for (const [kind, usage] of [
    ["client", "clientAuth"],
    ["node", "serverAuth"],
  ] as const) {
    openssl(
      context,
      `${REQUEST} -CA ca.crt -CAkey ca.key -subj /C=DE/O=ops/OU=a+OU=b/CN=app/emailAddress=a@b.example -keyout ${kind}.key -out ${kind}.crt ` +
        `-addext basicConstraints=CA:FALSE -addext extendedKeyUsage=${usage} -addext subjectAltName=${names}`,
    );
    const { subject, subjectAltName, keyUsage, publicKey } = load(kind);
    fs.rmSync(pathOf(`${kind}.key`));
    expect(await run(`${kind} ${kind}`), output).toBe(0);
    expect(load(kind)).toMatchObject({ subject, subjectAltName, keyUsage });
    expect(load(kind).publicKey.equals(publicKey)).toBe(false);
  }
  const { subjectAltName } = load("node");
  await run("node node --hosts app.example,fd00:0:0:1::0,lb");
  expect(load("node").subjectAltName).toBe(`${subjectAltName}, DNS:lb`);
});

test("a renewal keeps the subject, the key and the extensions, also behind a link", async (context) => {
  const extend = (...extensions: string[]): string => `-addext ${extensions.join(" -addext ")}`;
  const shared = [
    "certificatePolicies=1.2.3.4",
    "crlDistributionPoints=URI:http://127.0.0.1/ca.crl",
    "1.2.3.5=ASN1:UTF8String:private",
  ];
  openssl(
    context,
    `${REQUEST} -subj /O=Corp/CN=CA -keyout ca.key -out ca.crt ` +
      extend(
        "basicConstraints=critical,CA:TRUE,pathlen:0",
        "keyUsage=critical,keyCertSign,cRLSign",
        "nameConstraints=critical,permitted;DNS:corp.example",
        ...shared,
      ),
  );
  openssl(
    context,
    `${REQUEST} -CA ca.crt -CAkey ca.key -subj /O=Corp/CN=db -keyout node.key -out node.crt ` +
      extend(
        "basicConstraints=CA:FALSE",
        "keyUsage=critical,digitalSignature",
        "extendedKeyUsage=critical,serverAuth,clientAuth,codeSigning",
        "subjectAltName=DNS:db.corp.example",
        ...shared,
      ),
  );
  // The order of the extensions has no meaning.
  const describe = (file: string): string[] =>
    openssl(context, `x509 -in ${file} -noout -text -certopt no_serial,no_validity,no_sigdump`)
      .trimEnd()
      .split(/\n(?= {12}\S)/)
      .toSorted();
  for (const [name, line] of [
    ["node", "node node"],
    ["ca", "ca"],
  ] as const) {
    const target = `${name}.pem`;
    fs.renameSync(pathOf(`${name}.crt`), pathOf(target));
    fs.symlinkSync(target, pathOf(`${name}.crt`));
    const [text, fields] = [read(target), describe(target)];
    expect(await run(line), output).toBe(0);
    expect(read(target)).not.toBe(text);
    expect(describe(target)).toEqual(fields);
  }
});

test("a new CA refuses a key from before it, even beside a certificate that it has signed", async () => {
  await run("ca");
  await run("node pi1");
  const leaked = read("pi1.key");
  const expectRefusal = async (): Promise<void> => {
    const files = readAll();
    expect(await run("node pi2 pi1")).toBe(64);
    expect(output).toContain(`delete ${pathOf("pi1.key")}`);
    expect(readAll()).toEqual(files);
  };
  const oldCa = read("ca.crt");
  for (const file of ["ca.crt", "ca.key"]) fs.rmSync(pathOf(file));
  await run("ca");
  fs.appendFileSync(pathOf("ca.crt"), oldCa);
  await expectRefusal();
  fs.rmSync(pathOf("pi1.crt"));
  await expectRefusal();
  fs.rmSync(pathOf("pi1.key"));
  expect(await run("node pi1"), output).toBe(0);
  fs.writeFileSync(pathOf("pi1.key"), leaked);
  await expectRefusal();
});

test("a renewed CA still verifies a certificate that names its serial number, and is not shortened", async (context) => {
  openssl(context, `${REQUEST} -subj /CN=CA -keyout ca.key -out ca.crt -set_serial 0xff01`);
  openssl(
    context,
    `${REQUEST} -CA ca.crt -CAkey ca.key -subj /CN=db -keyout db.key -out db.crt ` +
      "-addext basicConstraints=CA:FALSE -addext authorityKeyIdentifier=keyid,issuer:always",
  );
  const { validTo } = load("ca");
  expect(await run("ca --days 1"), output).toBe(0);
  expect(load("ca").validTo).toBe(validTo);
  expect(await run("ca --days 10000"), output).toBe(0);
  expect((load("ca").validToDate.getTime() - Date.now()) / DAY_MS).toBeCloseTo(10_000, 1);
  openssl(context, "verify -check_ss_sig -CAfile ca.crt db.crt");
  // The added keyUsage still permits revocation lists, and the use of the CA as a server's certificate.
  for (const purpose of ["crlsign", "sslserver"])
    openssl(context, `verify -purpose ${purpose} -CAfile ca.crt ca.crt`);
});

test("a renewed CA gets no key identifier that could contradict its certificates", async (context) => {
  const create =
    "req -x509 -key ca.key -subj /CN=CA -out ca.crt -addext authorityKeyIdentifier=none";
  await run("ca");
  openssl(context, create);
  await run("node pi1");
  openssl(context, `${create} -addext subjectKeyIdentifier=none`);
  expect(await run("ca"), output).toBe(0);
  openssl(context, "verify -CAfile ca.crt pi1.crt");
});

test.for([
  ["node", "serverAuth", "Key Agreement"],
  ["client", "clientAuth", "Key Encipherment"],
])(
  "a new key of a %s keeps only the usages that fit its type",
  async ([kind, purpose, kept], context) => {
    await run("ca");
    openssl(
      context,
      `${REQUEST} -CA ca.crt -CAkey ca.key -subj /CN=a -keyout a.key -out a.crt -addext basicConstraints=CA:FALSE ` +
        `-addext extendedKeyUsage=${purpose} -addext keyUsage=critical,keyEncipherment,keyAgreement`,
    );
    fs.rmSync(pathOf("a.key"));
    expect(await run(`${kind} a`), output).toBe(0);
    expect(openssl(context, "x509 -in a.crt -noout -ext keyUsage")).toBe(
      `X509v3 Key Usage: critical\n    Digital Signature, ${kept}\n`,
    );
  },
);

test("a renewal with a new key and a new CA inherits neither key identifier", async (context) => {
  const readIdentifiers = (): string[] =>
    ["subjectKeyIdentifier", "authorityKeyIdentifier"].map((extension) =>
      openssl(context, `x509 -in pi1.crt -noout -ext ${extension}`),
    );
  await run("ca");
  await run("node pi1");
  const before = readIdentifiers();
  for (const file of ["ca.crt", "ca.key", "pi1.key"]) fs.rmSync(pathOf(file));
  await run("ca");
  expect(await run("node pi1"), output).toBe(0);
  expect(readIdentifiers().filter((identifier) => before.includes(identifier))).toEqual([]);
  openssl(context, "verify -x509_strict -CAfile ca.crt pi1.crt");
});

test.for(["ca", "root"])(
  "only certificates within the name constraints of %s.crt are written",
  async (name, context) => {
    const constraints = "-addext nameConstraints=critical,permitted;DNS:corp.example";
    openssl(
      context,
      `${REQUEST} -subj /CN=${name} -keyout ${name}.key -out ${name}.crt ${constraints}`,
    );
    if (name === "root") {
      openssl(
        context,
        `${REQUEST} -CA root.crt -CAkey root.key -subj /CN=ca -keyout ca.key -out ca.crt`,
      );
      fs.appendFileSync(pathOf("ca.crt"), read("root.crt"));
    }
    for (const line of ["node db.corp.example", "node db.corp.example", "client ann"])
      expect(await run(line), output).toBe(0);
    openssl(context, "verify -CAfile ca.crt db.corp.example.crt ann.crt");
    const files = readAll();
    for (const line of [
      "node db.corp.example --hosts lb",
      "node db.corp.example pi1",
      "client a.example",
    ])
      expect([await run(line), output]).toEqual([64, expect.stringContaining("ca.crt permits")]);
    expect(readAll()).toEqual(files);
  },
);

test("a CA that is restricted to servers only renews a certificate for servers", async (context) => {
  const forServers = "-addext extendedKeyUsage=serverAuth";
  openssl(context, `${REQUEST} -subj /CN=CA -keyout ca.key -out ca.crt ${forServers}`);
  for (const line of ["client ann", "node pi1"])
    expect([await run(line), output]).toEqual([64, expect.stringContaining("INVALID_PURPOSE")]);
  openssl(
    context,
    `${REQUEST} -CA ca.crt -CAkey ca.key -subj /CN=web -keyout web.key -out web.crt ` +
      `-addext basicConstraints=CA:FALSE ${forServers}`,
  );
  expect(await run("node web"), output).toBe(0);
});

test("node --check refuses a certificate for another host, except in the file that pods share", async () => {
  for (const line of ["ca", "node pi1"]) await run(line);
  function check(host: string, ...flags: string[]) {
    const peers = [host, "pi2"].map((name, at) => ({ id: at + 1, address: `${name}:7101` }));
    const tls = { certFile: "pi1.crt", keyFile: "pi1.key", trustedCaFile: "ca.crt" };
    const settings = { cluster: "c", id: 1, listen: "0.0.0.0:7101", dataDir: "data", peers, tls };
    fs.writeFileSync(pathOf("node.yaml"), JSON.stringify(settings));
    const main = fileURLToPath(import.meta.resolve("@raftarium/app-node/main"));
    const args = [main, "--check", "--config", "node.yaml", ...flags];
    return spawnSync(process.execPath, args, { cwd: directory, encoding: "utf8" });
  }
  expect(check("pi1")).toMatchObject({ status: 0, stderr: "" });
  expect(check("pi3")).toMatchObject({
    status: 64,
    stderr: expect.stringContaining("would reject pi1.crt: expected the certificate to name pi3"),
  });
  expect(check("pi3", "--kubernetes")).toMatchObject({ status: 0, stderr: "" });
});

test("a key with which no handshake succeeds is refused with its certificate's name", async (context) => {
  await run("ca");
  openssl(
    context,
    `${REQUEST.replace("P-256", "secp256k1")} -CA ca.crt -CAkey ca.key -subj /CN=db -keyout db.key -out db.crt ` +
      "-addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:db",
  );
  expect(await run("node db")).toBe(64);
  expect(output).toMatch(/TLS rejects one for CN=db.*HANDSHAKE_FAILURE/);
});

test("a CA whose key has a passphrase, or is elsewhere, is left to the tool that created it", async (context) => {
  const request = REQUEST.replace("-noenc", "-passout pass:secret");
  openssl(context, `${request} -subj /CN=CA -keyout ca.key -out ca.crt`);
  const refusal = [64, expect.stringContaining("use the tool that created")];
  expect([await run("ca"), output]).toEqual(refusal);
  fs.rmSync(pathOf("ca.key"));
  expect([await run("ca"), output]).toEqual(refusal);
  // An interrupted command leaves the same files.
  expect(output).toContain("create a new CA");
});

test("an intermediate CA follows its certificates in their files, and is not renewed", async (context) => {
  openssl(context, `${REQUEST} -subj /CN=root -keyout root.key -out root.crt`);
  const signed = "-CA root.crt -CAkey root.key -subj /CN=team -keyout ca.key -out ca.crt";
  openssl(context, `${REQUEST} ${signed}`);
  for (const line of ["node pi1", "node pi1"]) expect(await run(line), output).toBe(0);
  openssl(context, "verify -CAfile root.crt -untrusted pi1.crt pi1.crt");
  expect([await run("ca"), output]).toEqual([64, expect.stringContaining("a single root CA")]);
});

test("a certificate does not outlive its CA, and an expired CA issues none", async () => {
  await run("ca --days 10");
  expect([await run("node pi1"), output]).toEqual([0, expect.stringContaining("expire with it")]);
  expect(load("pi1").validTo).toBe(load("ca").validTo);
  using _clock = vi.spyOn(Date, "now").mockReturnValue(Date.now() + 11 * DAY_MS);
  expect([await run("node pi1"), output]).toEqual([64, expect.stringContaining("a valid CA")]);
});

test.each<[line: string, error: string, damaged?: Record<string, string | null>]>([
  ["node pi1 my_host", "that a certificate can hold, got 'my_host'"],
  ["node pi1 --hosts a,", "that a certificate can hold, got ''"],
  ["node pi1.crt", "without a directory or a file extension"],
  ["client ../ann", "without a directory or a file extension"],
  [`client ${"a".repeat(65)}`, "at most 64 characters"],
  ["client pi1", "found a node certificate"],
  ["node ca", "found a ca certificate"],
  ["node", "expected a name"],
  ["ca pi1", "expected no name"],
  ["client ann --hosts a", "only with 'node'"],
  ["node pi1", "found no ca.key", { "ca.key": null }],
  ["ca", "found no ca.key", { "ca.key": null }],
  ["ca", "found no ca.crt", { "ca.crt": null }],
  ["node pi1", "expected a private key", { "pi1.key": "text" }],
  ["node pi1", "expected certificates", { "pi1.crt": "" }],
])("'%s' is refused with %j, and changes no file", async (line, error, damaged = {}) => {
  await run("ca");
  await run("node pi1");
  for (const [file, text] of Object.entries(damaged)) {
    if (text === null) fs.rmSync(pathOf(file));
    else fs.writeFileSync(pathOf(file), text);
  }
  const files = readAll();
  expect([await run(line), output]).toEqual([64, expect.stringContaining(error)]);
  expect(readAll()).toEqual(files);
});
