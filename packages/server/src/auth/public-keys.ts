/** Recognizes public keys and certificates, which must not be used as a JWT secret. */
import { ECDH, X509Certificate, createPrivateKey, createPublicKey } from "node:crypto";

/** Matches PEM and PGP armor, OpenSSH's line, a JWK or a set of them, and XML Signature's key. */
const PUBLIC_TEXT =
  /BEGIN [A-Z\d ]*(PUBLIC KEY|CERTIFICATE|PKCS7)|(ssh|ecdsa)-\S+ AAAA|"kty"\s*:\s*"(RSA|EC|OKP)"|<Modulus>/;
const PRIVATE_TEXT = /PRIVATE KEY|"d"\s*:|<D>/;
const CURVES = ["prime256v1", "secp384r1", "secp521r1"];
/** The first byte of an uncompressed point (SEC 1). Random bytes can pass for a compressed one. */
const UNCOMPRESSED = 4;

/** Returns true if the bytes are a public key or a certificate, even in hex, Base64 or UTF-16. */
export function isPublic(bytes: Buffer): boolean {
  // Without its zero bytes and its byte order mark, ASCII text in UTF-16 is plain ASCII.
  const text = bytes.toString("latin1").replaceAll(/[^\n -~]/g, "");
  const digits = text.replaceAll(/[\s:]/g, "");
  const forms = [bytes, Buffer.from(text), Buffer.from(digits, "hex"), Buffer.from(text, "base64")];
  return forms.some((form) => isPublicText(form.toString("latin1")) || isPublicBinary(form));
}

function isPublicText(text: string): boolean {
  return PUBLIC_TEXT.test(text) && !PRIVATE_TEXT.test(text);
}

function isPublicBinary(key: Buffer): boolean {
  // Both parsers below would also find the public part of a private key.
  const isPrivate =
    key.includes("PRIVATE KEY") ||
    succeeds(() => createPrivateKey({ key, format: "der", type: "pkcs1" }));
  if (isPrivate) return false;
  return (
    succeeds(() => new X509Certificate(key)) ||
    succeeds(() => createPublicKey({ key, format: "der", type: "spki" })) ||
    succeeds(() => createPublicKey({ key, format: "der", type: "pkcs1" })) ||
    (key[0] === UNCOMPRESSED && CURVES.some((curve) => succeeds(() => ECDH.convertKey(key, curve))))
  );
}

function succeeds(parse: () => unknown): boolean {
  try {
    parse();
    return true;
  } catch {
    return false;
  }
}
