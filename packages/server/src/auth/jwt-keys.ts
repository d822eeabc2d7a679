/** Loads the keys of the `jwt` section, and rejects those that are not secret or cannot work. */
import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from "node:crypto";
import { readCertificates, readSmallFile } from "@raftarium/system/bounded-files";
import type { NodeConfig } from "../config/load.ts";
import { isPublic } from "./public-keys.ts";

export type JwtConfig = NonNullable<NodeConfig["jwt"]>;
type Setting = "privKeyFile" | "pubKeyFile";

export interface JwtKeys {
  /** Null if the node only verifies tokens. */
  readonly signing: KeyObject | null;
  readonly verifying: KeyObject;
}

/** RFC 7518 sets this minimum in section 3.3, and the curves in section 3.4. */
const RSA_BITS_MIN = 2048;
const CURVES: Readonly<Record<string, string>> = {
  ES256: "prime256v1",
  ES384: "secp384r1",
  ES512: "secp521r1",
};

/** @throws Error that names the setting and the file if a key is unusable */
export function loadJwtKeys(config: JwtConfig): JwtKeys {
  const { signMethod, privKeyFile, pubKeyFile } = config;
  if (signMethod.startsWith("HS")) {
    // RFC 7518, section 3.2, requires a secret that is at least as long as the hash.
    const bytesMin = Number(signMethod.slice(2)) / 8;
    const expected = `a secret for ${signMethod} of at least ${bytesMin} bytes`;
    const secret = load(config, "privKeyFile", expected, (file) => readSecret(file, bytesMin));
    return { signing: secret, verifying: secret };
  }
  const loadKey = (setting: Setting, kind: string, parse: (pem: Buffer) => KeyObject): KeyObject =>
    load(config, setting, `${kind} for ${signMethod} (${describeFit(signMethod)})`, (file) =>
      requireFit(parsePem(file, parse), signMethod),
    );
  const loadPublic = (): KeyObject => loadKey("pubKeyFile", "a public key", createPublicKey);
  if (privKeyFile === undefined && pubKeyFile !== undefined)
    return { signing: null, verifying: loadPublic() };
  const signing = loadKey("privKeyFile", "an unencrypted private key", createPrivateKey);
  const verifying = createPublicKey(signing);
  if (pubKeyFile !== undefined && !loadPublic().equals(verifying)) {
    throw new Error(
      `jwt.pubKeyFile: expected ${privKeyFile} and ${pubKeyFile} to be a key pair, found keys that do not match`,
    );
  }
  return { signing, verifying };
}

function load(
  config: JwtConfig,
  setting: Setting,
  expected: string,
  read: (file: string) => KeyObject,
): KeyObject {
  const file = config[setting];
  if (file === undefined) throw new Error(`jwt.${setting}: expected ${expected}, got nothing`);
  try {
    return read(file);
  } catch (error) {
    const text = `jwt.${setting}: expected ${expected} in ${file}: ${(error as Error).message}`;
    throw new Error(text, { cause: error });
  }
}

/** An HMAC secret is binary and is used byte for byte. */
function readSecret(file: string, bytesMin: number): KeyObject {
  const bytes = readSmallFile(file);
  if (bytes.toString("latin1").trim() === "") throw new Error("the file is empty or blank");
  if (isPublic(bytes)) throw new Error("the file has a public key, with which anyone could sign");
  if (bytes.length >= bytesMin) return createSecretKey(bytes);
  throw new Error(
    `the file has only ${bytes.length}; give all nodes and issuers a new secret, such as the ` +
      `output of: node -p "crypto.randomBytes(${bytesMin}).toString('hex')"`,
  );
}

function parsePem(file: string, parse: (pem: Buffer) => KeyObject): KeyObject {
  const pem = readCertificates(file);
  try {
    return parse(pem);
  } catch (error) {
    let found = isPublic(pem) ? "only a public key" : "no key in PEM form";
    if (pem.includes("ENCRYPTED")) found = "an encrypted key";
    throw new Error(`the file has ${found}`, { cause: error });
  }
}

function describeFit(signMethod: string): string {
  const curve = CURVES[signMethod];
  return curve === undefined ? `RSA, at least ${RSA_BITS_MIN} bits` : `EC, ${curve}`;
}

function requireFit(key: KeyObject, signMethod: string): KeyObject {
  const { asymmetricKeyType: type = "", asymmetricKeyDetails: details = {} } = key;
  const { namedCurve, modulusLength = 0, hashAlgorithm, mgf1HashAlgorithm, saltLength } = details;
  const hashBits = Number(signMethod.slice(2));
  // An RSA-PSS key is restricted to its own parameters, which must be those of the method.
  const fitsPss =
    signMethod.startsWith("PS") &&
    [hashAlgorithm, mgf1HashAlgorithm].every((hash) => hash === `sha${hashBits}`) &&
    (saltLength ?? 0) <= hashBits / 8;
  const fits = signMethod.startsWith("ES")
    ? namedCurve === CURVES[signMethod]
    : (type === "rsa" || fitsPss) && modulusLength >= RSA_BITS_MIN;
  if (fits) return key;
  const size = modulusLength > 0 ? `${modulusLength} bits` : namedCurve;
  const found = [type.toUpperCase(), size, hashAlgorithm].filter(Boolean).join(", ");
  throw new Error(`the file has another kind of key (${found})`);
}
