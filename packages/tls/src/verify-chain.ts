// Path validation by Go's rules (RFC 5280 §6), for the chains that OpenSSL refuses.
//
// OpenSSL takes a leaf that has its CA's subject and no key identifier for self-signed, does not honour
// anyExtendedKeyUsage, applies name constraints to a client's common name, and cannot pin a leaf. It reports only the last
// of a chain's errors, so none may be waived: the whole path is validated again here, and any constraint that is not
// implemented refuses the chain. Unlike Go, it accepts explicit curve parameters, a malformed URI constraint and a reissued copy of
// a trusted self-signed certificate. OpenSSL itself also accepts the Server Gated Crypto usage, and more algorithms than Go.
import type { X509Certificate } from 'node:crypto';
import { type Element, INTEGER, signedFields } from './der.ts';
import { MIN_RSA_BITS } from './limits.ts';
import { dnsName, generalNames, permitsNames } from './name-constraints.ts';
import { alternativeNames } from './names.ts';
import { x509 } from './x509-module.ts';

/** The role in which a certificate is presented. */
export type Purpose = 'serverAuth' | 'clientAuth';

const PURPOSE_OIDS = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' } as const;
const ANY_PURPOSE_OID = '2.5.29.37.0';

const ALTERNATIVE_NAMES_OID = '2.5.29.17';
const NAME_CONSTRAINTS_OID = '2.5.29.30';
/** Policy constraints bind even when they are not marked critical. Without them, certificate policies restrict nothing. */
const POLICY_CONSTRAINTS_OID = '2.5.29.36';
const EXTENDED_KEY_USAGE_OID = '2.5.29.37';
const HANDLED_EXTENSIONS: ReadonlySet<string> = new Set([
  '2.5.29.15', // key usage
  ALTERNATIVE_NAMES_OID,
  '2.5.29.19', // basic constraints
  NAME_CONSTRAINTS_OID,
  '2.5.29.32', // certificate policies
  EXTENDED_KEY_USAGE_OID,
]);
const SECURE_SIGNATURES: ReadonlySet<string> = new Set(['SHA-256', 'SHA-384', 'SHA-512', 'Ed25519']);
const SECURE_CURVES: ReadonlySet<string> = new Set(['secp224r1', 'prime256v1', 'secp384r1', 'secp521r1']);

export function isCurrent(certificate: X509Certificate): boolean {
  const now = Date.now();
  return Date.parse(certificate.validFrom) <= now && now <= Date.parse(certificate.validTo);
}

export function allowsPurpose(certificate: X509Certificate, purpose: Purpose): boolean {
  // Despite its name, this property holds the extended key usages.
  const usages: readonly string[] | undefined = certificate.keyUsage;
  return usages === undefined || usages.includes(PURPOSE_OIDS[purpose]) || usages.includes(ANY_PURPOSE_OID);
}

export function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.issuer === issuer.subject && certificate.verify(issuer.publicKey);
}

/**
 * Why no valid path leads from the leaf to an anchor; undefined if one does.
 * @param chain the leaf, then each certificate's presumed issuer; none of them is trusted
 */
export function verifyChain(
  chain: readonly X509Certificate[],
  anchors: readonly X509Certificate[],
  purpose: Purpose,
): string | undefined {
  const problems = [...pathsToAnchors(chain, anchors)].map((path) => pathProblem(path, purpose));
  if (problems.includes(undefined)) return undefined;
  return `x509: ${problems[0] ?? `certificate signed by unknown authority ${quoted(chain.at(-1)?.issuer)}`}`;
}

/** Paths whose signatures are valid, from the leaf to an anchor. */
function* pathsToAnchors(
  chain: readonly X509Certificate[],
  anchors: readonly X509Certificate[],
): Generator<readonly X509Certificate[]> {
  const path: X509Certificate[] = [];
  for (const certificate of chain) {
    const child = path.at(-1);
    if (child !== undefined && !isSignedBy(child, certificate)) return;
    path.push(certificate);
    for (const anchor of anchors) {
      if (anchor.raw.equals(certificate.raw)) yield [...path];
      else if (isSignedBy(certificate, anchor)) yield [...path, anchor];
    }
  }
}

function pathProblem(path: readonly X509Certificate[], purpose: Purpose): string | undefined {
  for (const [depth, certificate] of path.entries()) {
    const problem =
      usageProblem(certificate, purpose) ??
      constraintProblem(certificate, depth, path.length - 1) ??
      nameProblem(certificate, path.slice(0, depth), purpose);
    if (problem !== undefined) return `${problem} (subject ${quoted(certificate.subject)})`;
  }
  return undefined;
}

function usageProblem(certificate: X509Certificate, purpose: Purpose): string | undefined {
  if (!isCurrent(certificate)) {
    return `certificate has expired or is not yet valid: valid from ${certificate.validFrom} to ${certificate.validTo}`;
  }
  if (!allowsPurpose(certificate, purpose)) {
    return `certificate specifies an incompatible key usage: ${purpose} is required`;
  }
  const { asymmetricKeyType: type, asymmetricKeyDetails: details } = certificate.publicKey;
  const isStrong =
    type === 'ed25519' ||
    (type === 'rsa' && (details?.modulusLength ?? 0) >= MIN_RSA_BITS) ||
    (type === 'ec' && SECURE_CURVES.has(details?.namedCurve ?? ''));
  return isStrong ? undefined : 'certificate has a weak or unsupported key';
}

function constraintProblem(
  certificate: X509Certificate,
  depth: number,
  anchorDepth: number,
): string | undefined {
  const library = x509();
  const parsed = new library.X509Certificate(certificate.toString());
  const { extensions, signatureAlgorithm } = parsed;
  const signature = signatureAlgorithm.hash?.name ?? signatureAlgorithm.name;
  if (depth < anchorDepth && !SECURE_SIGNATURES.has(signature)) {
    return `certificate is signed with the insecure algorithm ${signature}`;
  }
  if (new Set(extensions.map(({ type }) => type)).size < extensions.length) {
    return 'certificate contains duplicate extensions';
  }
  for (const { type, critical } of extensions) {
    // Node.js reports an unreadable list of usages like an absent one, which allows every purpose.
    if (type === EXTENDED_KEY_USAGE_OID && certificate.keyUsage === undefined)
      return 'certificate has a malformed extended key usage';
    if (type === POLICY_CONSTRAINTS_OID) return 'certificate is not valid under the constraints of its CA';
    if (critical && !HANDLED_EXTENSIONS.has(type)) return `unhandled critical extension ${type}`;
  }
  if (depth === 0) return undefined;
  // A version 1 root has no extensions that could mark it as a CA.
  if (depth === anchorDepth && isVersion1(certificate) && isSignedBy(certificate, certificate))
    return undefined;
  // `ca` requires both the basic constraint and, if key usages are listed, keyCertSign.
  if (!certificate.ca) return 'certificate is not authorized to sign other certificates';
  const limit = parsed.getExtension(library.BasicConstraintsExtension)?.pathLength;
  return limit !== undefined && depth - 1 > limit
    ? 'too many intermediates for path length constraint'
    : undefined;
}

function isVersion1({ raw }: X509Certificate): boolean {
  // The version is left out, so the serial number comes first.
  return signedFields(raw)[0]?.tag === INTEGER;
}

/** @param issued the certificates below `issuer`, from the leaf on */
function nameProblem(
  issuer: X509Certificate,
  issued: readonly X509Certificate[],
  purpose: Purpose,
): string | undefined {
  const [leaf] = issued;
  const constraints = extensionValue(issuer, NAME_CONSTRAINTS_OID);
  if (leaf === undefined || constraints === undefined) return undefined;
  try {
    const names = issued.flatMap((certificate) => {
      const extension = extensionValue(certificate, ALTERNATIVE_NAMES_OID);
      return extension === undefined ? [] : generalNames(extension);
    });
    if (purpose === 'serverAuth') names.push(...commonNamesAsHosts(leaf));
    if (permitsNames(constraints, names)) return undefined;
  } catch {
    return 'certificate has malformed or unsupported name constraints';
  }
  return 'a root or intermediate certificate is not authorized to sign for this name';
}

/** A server's certificate without DNS names may be matched by its common names, so the constraints must bind those. */
function commonNamesAsHosts(leaf: X509Certificate): Element[] {
  if (alternativeNames(leaf).hosts.length > 0) return [];
  return [leaf.toLegacyObject().subject?.CN ?? []].flat().map(dnsName);
}

function extensionValue(certificate: X509Certificate, oid: string): Buffer | undefined {
  const extension = new (x509().X509Certificate)(certificate.toString()).getExtension(oid);
  return extension === null ? undefined : Buffer.from(extension.value);
}

function quoted(name: string | undefined): string {
  return JSON.stringify((name ?? '').replaceAll('\n', ', '));
}
