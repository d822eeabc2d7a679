/** Issues X.509 certificates (RFC 5280) for the commands, drills and tests. */
import { createHash, createPublicKey, randomBytes, sign, X509Certificate } from "node:crypto";
import type { KeyObject } from "node:crypto";
import { writeFileSync } from "node:fs";
import { isIP } from "node:net";
import { AsnConvert, OctetString } from "@peculiar/asn1-schema";
import * as x509 from "@peculiar/asn1-x509";

export interface CertificateKeyPair {
  readonly certFile: string;
  readonly keyFile: string;
}

export interface Subject {
  readonly commonName: string;
  /** An issuer needs an RSA or EC key. */
  readonly privateKey: KeyObject;
  /** An existing certificate, whose exact name and extensions stay in use. */
  readonly certificate?: X509Certificate;
}

export interface CertificateProfile {
  readonly isAuthority?: boolean;
  /** The IP addresses and DNS names that are added to subjectAltName. */
  readonly hosts?: readonly string[];
  /** The purposes of extendedKeyUsage. */
  readonly usages?: readonly ("serverAuth" | "clientAuth")[];
  /** The start of the validity period. The default is the current time. */
  readonly notBefore?: Date;
  /** The end of the validity period. The default is 30 days after its start. */
  readonly notAfter?: Date;
}

export type Validity = Record<"notBefore" | "notAfter", Date>;

export const DAY_MS = 24 * 60 * 60 * 1000;
const COMMON_NAME = "2.5.4.3";
const SHA256_WITH_RSA = { algorithm: "1.2.840.113549.1.1.11", parameters: null };
const ECDSA_WITH_SHA256 = { algorithm: "1.2.840.10045.4.3.2" };
const USAGES = { serverAuth: x509.id_kp_serverAuth, clientAuth: x509.id_kp_clientAuth };
const { digitalSignature, nonRepudiation, keyCertSign, cRLSign } = x509.KeyUsageFlags;

/** Writes a certificate to `PATH.crt`, and its key in PKCS #8 to `PATH.key`. */
export function issueCertificate(
  path: string,
  subject: Subject,
  issuer: Subject,
  profile: CertificateProfile,
): CertificateKeyPair {
  const [certFile, keyFile] = [`${path}.crt`, `${path}.key`];
  writeFileSync(certFile, signCertificate(subject, issuer, profile).toString());
  const key = subject.privateKey.export({ type: "pkcs8", format: "pem" });
  writeFileSync(keyFile, key, { mode: 0o600 });
  return { certFile, keyFile };
}

export function signCertificate(
  subject: Subject,
  issuer: Subject,
  profile: CertificateProfile,
): X509Certificate {
  const { notBefore = new Date(), notAfter = new Date(notBefore.getTime() + 30 * DAY_MS) } =
    profile;
  const tbsCertificate = new x509.TBSCertificate({
    version: x509.Version.v3,
    // The first byte keeps the number positive and its encoding minimal.
    serialNumber: Uint8Array.of(1, ...randomBytes(15)).buffer,
    issuer: nameOf(issuer),
    validity: new x509.Validity({ notBefore, notAfter }),
    subject: nameOf(subject),
    subjectPublicKeyInfo: AsnConvert.parse(publicKeyOf(subject), x509.SubjectPublicKeyInfo),
    extensions: extensionsOf(subject, issuer, profile),
  });
  return signWith(issuer.privateKey, tbsCertificate);
}

/**
 * Extends the validity period of a root CA, and keeps whatever its certificates may refer to. That
 * includes the serial number, although RFC 5280 wants it unique, because Easy-RSA's certificates name it.
 */
export function renewAuthority(
  root: X509Certificate,
  privateKey: KeyObject,
  { notBefore, notAfter }: Validity,
): X509Certificate {
  const tbsCertificate = decode(root);
  tbsCertificate.validity = new x509.Validity({
    notBefore: root.validFromDate < notBefore ? root.validFromDate : notBefore,
    notAfter: root.validToDate > notAfter ? root.validToDate : notAfter,
  });
  // A CA without keyUsage may also have signed revocation lists, or served TLS itself.
  const usage = new x509.KeyUsage(keyCertSign | cRLSign | digitalSignature);
  addExtension(tbsCertificate.extensions!, x509.id_ce_keyUsage, usage, { critical: true });
  return signWith(privateKey, tbsCertificate);
}

function signWith(privateKey: KeyObject, tbsCertificate: x509.TBSCertificate): X509Certificate {
  const signatureAlgorithm = new x509.AlgorithmIdentifier(
    privateKey.asymmetricKeyType === "rsa" ? SHA256_WITH_RSA : ECDSA_WITH_SHA256,
  );
  tbsCertificate.signature = signatureAlgorithm;
  const signature = sign("sha256", derOf(tbsCertificate), privateKey);
  const signatureValue = Uint8Array.from(signature).buffer;
  const certificate = new x509.Certificate({ tbsCertificate, signatureAlgorithm, signatureValue });
  return new X509Certificate(derOf(certificate));
}

/** Returns the DNS names and IP addresses of subjectAltName. */
export function readHosts(certificate: X509Certificate): readonly string[] {
  const value = findExtension(certificate, x509.id_ce_subjectAltName);
  const names = value === undefined ? [] : AsnConvert.parse(value, x509.SubjectAlternativeName);
  return [...names].flatMap(({ dNSName, iPAddress }) => dNSName ?? iPAddress ?? []);
}

export function readCommonName(certificate: X509Certificate): string | undefined {
  const attributes = [...decode(certificate).subject].flatMap((names) => [...names]);
  return attributes.findLast(({ type }) => type === COMMON_NAME)?.value.toString();
}

export function hasKeyUsage(certificate: X509Certificate): boolean {
  return findExtension(certificate, x509.id_ce_keyUsage) !== undefined;
}

export function hasNameConstraints(certificate: X509Certificate): boolean {
  return findExtension(certificate, x509.id_ce_nameConstraints) !== undefined;
}

function extensionsOf(
  subject: Subject,
  issuer: Subject,
  { isAuthority = false, hosts = [], usages = [] }: CertificateProfile,
): x509.Extensions {
  // The key and the issuer may be new, and authorityKeyIdentifier may name an old serial number.
  const outdated = [x509.id_ce_subjectKeyIdentifier, x509.id_ce_authorityKeyIdentifier];
  const kept = (subject.certificate && decode(subject.certificate).extensions) ?? [];
  const extensions = new x509.Extensions(
    [...kept].filter(({ extnID }) => !outdated.includes(extnID)),
  );
  const keyUsage = extensions.find(({ extnID }) => extnID === x509.id_ce_keyUsage);
  if (keyUsage !== undefined && !isSameKey(subject)) {
    const previous = AsnConvert.parse(keyUsage.extnValue, x509.KeyUsage).toNumber();
    const usage = digitalSignature | (previous & permittedUsages(subject.privateKey));
    keyUsage.extnValue = new OctetString(derOf(new x509.KeyUsage(usage)));
  }
  const add = addExtension.bind(null, extensions);
  const constraints = new x509.BasicConstraints({ cA: isAuthority });
  add(x509.id_ce_basicConstraints, constraints, { critical: true });
  // Strict verifiers, such as Python's, require the key identifiers and a CA's key usage.
  add(x509.id_ce_subjectKeyIdentifier, new x509.SubjectKeyIdentifier(keyIdOf(subject)));
  const keyIdentifier = new x509.KeyIdentifier(keyIdOf(issuer));
  add(x509.id_ce_authorityKeyIdentifier, new x509.AuthorityKeyIdentifier({ keyIdentifier }));
  if (isAuthority) {
    add(x509.id_ce_keyUsage, new x509.KeyUsage(keyCertSign), { critical: true });
  }
  if (hosts.length > 0) {
    const names = hosts.map(
      (host) => new x509.GeneralName(isIP(host) === 0 ? { dNSName: host } : { iPAddress: host }),
    );
    add(x509.id_ce_subjectAltName, new x509.SubjectAlternativeName());
    const extension = extensions.find(({ extnID }) => extnID === x509.id_ce_subjectAltName)!;
    const all = AsnConvert.parse(extension.extnValue, x509.SubjectAlternativeName);
    all.push(...names);
    extension.extnValue = new OctetString(derOf(all));
  }
  if (usages.length > 0) {
    add(x509.id_ce_extKeyUsage, new x509.ExtendedKeyUsage(usages.map((usage) => USAGES[usage])));
  }
  return extensions;
}

/** Adds an extension, unless it is already there. */
function addExtension(
  extensions: x509.Extensions,
  extnID: string,
  value: object,
  { critical = false } = {},
): void {
  if (extensions.some((each) => each.extnID === extnID)) return;
  const extnValue = new OctetString(derOf(value));
  extensions.push(new x509.Extension({ extnID, critical, extnValue }));
}

/** Only an RSA key can encipher (RFC 8813), and only an EC key can agree on a key (RFC 3279). */
function permittedUsages({ asymmetricKeyType }: KeyObject): number {
  const { keyEncipherment, dataEncipherment, keyAgreement } = x509.KeyUsageFlags;
  return (
    nonRepudiation |
    (asymmetricKeyType === "rsa" ? keyEncipherment | dataEncipherment : keyAgreement)
  );
}

const isSameKey = ({ certificate, privateKey }: Subject): boolean =>
  certificate?.checkPrivateKey(privateKey) === true;

function nameOf({ commonName, certificate }: Subject): x509.Name {
  if (certificate !== undefined) return decode(certificate).subject;
  const value = new x509.AttributeValue({ utf8String: commonName });
  const attribute = new x509.AttributeTypeAndValue({ type: COMMON_NAME, value });
  return new x509.Name([new x509.RelativeDistinguishedName([attribute])]);
}

const derOf = (value: object): Uint8Array => new Uint8Array(AsnConvert.serialize(value));

const publicKeyOf = ({ privateKey }: Subject): Uint8Array =>
  createPublicKey(privateKey).export({ type: "spki", format: "der" });

function keyIdOf(subject: Subject): Uint8Array {
  const certificate = isSameKey(subject) ? subject.certificate : undefined;
  const value = certificate && findExtension(certificate, x509.id_ce_subjectKeyIdentifier);
  if (value === undefined) return createHash("sha256").update(publicKeyOf(subject)).digest();
  return new Uint8Array(AsnConvert.parse(value, x509.SubjectKeyIdentifier).buffer);
}

const decode = ({ raw }: X509Certificate): x509.TBSCertificate =>
  AsnConvert.parse(raw, x509.Certificate).tbsCertificate;

const findExtension = (certificate: X509Certificate, id: string): OctetString | undefined =>
  decode(certificate).extensions?.find(({ extnID }) => extnID === id)?.extnValue;
