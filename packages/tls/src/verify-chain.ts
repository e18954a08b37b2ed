// Path validation by Go's rules (RFC 5280 §6). It decides on every chain, because OpenSSL differs in both directions.
//
// OpenSSL ignores policy constraints, lets a wildcard cover an excluded host, and accepts more algorithms and usages. It also takes a
// leaf that has its CA's subject and no key identifier for self-signed, does not honour anyExtendedKeyUsage, applies name
// constraints to a client's common name, and cannot pin a leaf or an intermediate.

import type { X509Certificate } from 'node:crypto';
import { isSecureKey, isSecureSignature } from './algorithms.ts';
import { EXTENSIONS, extensionOf, fieldsOf, itemsOf } from './certificate-fields.ts';
import { BIT_STRING, BOOLEAN, firstContent, INTEGER, objectId, unsigned } from './der.ts';
import { MAX_ISSUER_CHECKS } from './limits.ts';
import { hasOtherForms, isKnownForm, isWellFormed, permitsNames } from './name-constraints.ts';
import { alternativeNamesText } from './names.ts';
import { satisfiesPolicies } from './policies.ts';

/** The role in which a certificate is presented. */
export type Purpose = 'serverAuth' | 'clientAuth';

export interface ChainOptions {
  /** OpenSSL has accepted the chain, and thereby enforced the constraints on directory names, which Go ignores unless they are critical. */
  readonly hasPassedOpenSsl?: boolean;
}

/** From the leaf to an anchor. */
type Path = readonly X509Certificate[];

const PURPOSE_IDS = { serverAuth: '2b06010505070301', clientAuth: '2b06010505070302' } as const;
const ANY_PURPOSE_ID = '551d2500';
const KEY_CERT_SIGN = 0x04;

export function namesIssuer(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return fieldsOf(certificate).issuer.equals(fieldsOf(issuer).subject);
}

export function isSignedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return namesIssuer(certificate, issuer) && certificate.verify(issuer.publicKey);
}

function isCurrent(certificate: X509Certificate): boolean {
  const now = Date.now();
  return Date.parse(certificate.validFrom) <= now && now <= Date.parse(certificate.validTo);
}

/**
 * Why no valid path leads from the leaf to an anchor; undefined if one does.
 * @param chain the leaf, then its possible issuers in any order; none of them is trusted
 */
export function verifyChain(
  chain: readonly X509Certificate[],
  anchors: readonly X509Certificate[],
  purpose: Purpose,
  options: ChainOptions = {},
): string | undefined {
  let first: string | undefined;
  try {
    for (const path of pathsToAnchors(chain, anchors)) {
      const problem = pathProblem(path, purpose, options);
      if (problem === undefined) return undefined;
      first ??= problem;
    }
  } catch (error) {
    first ??= `malformed certificate: ${(error as Error).message}`;
  }
  return `x509: ${first ?? `certificate signed by unknown authority ${quoted(chain.at(-1)?.issuer)}`}`;
}

/** Paths whose signatures are valid, the shortest first. */
function* pathsToAnchors(
  chain: readonly X509Certificate[],
  anchors: readonly X509Certificate[],
): Generator<Path> {
  const issuers = chain.filter((one, at) => chain.findIndex(({ raw }) => raw.equals(one.raw)) === at);
  const paths: Path[] = chain.slice(0, 1).map((leaf) => [leaf]);
  let checks = 0;
  // The list grows while it is read.
  for (const path of paths) {
    const last = path.at(-1) as X509Certificate;
    for (const anchor of anchors) {
      if (anchor.raw.equals(last.raw)) yield path;
      else if (!isCopy(last, anchor) && isSignedBy(last, anchor)) yield [...path, anchor];
    }
    for (const issuer of issuers) {
      if (path.includes(issuer) || !namesIssuer(last, issuer)) continue;
      if (++checks <= MAX_ISSUER_CHECKS && isSignedBy(last, issuer)) paths.push([...path, issuer]);
    }
  }
}

/** A certificate cannot vouch for a reissued copy of itself. */
function isCopy(one: X509Certificate, other: X509Certificate): boolean {
  const [a, b] = [fieldsOf(one), fieldsOf(other)];
  return (
    a.subject.equals(b.subject) &&
    a.publicKey.equals(b.publicKey) &&
    alternativeNamesText(one) === alternativeNamesText(other)
  );
}

function pathProblem(path: Path, purpose: Purpose, options: ChainOptions): string | undefined {
  for (const [depth, certificate] of path.entries()) {
    let problem: string | undefined;
    try {
      problem =
        formProblem(certificate) ??
        usageProblem(certificate, purpose) ??
        signingProblem(certificate, depth, path.length - 1) ??
        nameProblem(certificate, path.slice(0, depth), options);
    } catch (error) {
      problem = `malformed certificate: ${(error as Error).message}`;
    }
    if (problem !== undefined) return `${problem} (subject ${quoted(certificate.subject)})`;
  }
  return satisfiesPolicies(path.slice(0, -1)) ? undefined : 'certificate lacks a policy that its CA requires';
}

function formProblem(certificate: X509Certificate): string | undefined {
  const { serialNumber, extensions } = fieldsOf(certificate);
  if (serialNumber.readInt8() < 0) return 'certificate has a negative serial number';
  if (new Set(extensions.map(({ id }) => id)).size < extensions.length)
    return 'certificate contains duplicate extensions';
  const names = itemsOf(certificate, 'alternativeNames') ?? [];
  if (!names.every(isWellFormed)) return 'certificate has a malformed subject alternative name';
  const isHandled = (id: string): boolean =>
    id === EXTENSIONS.alternativeNames
      ? names.some(isKnownForm)
      : Object.values<string>(EXTENSIONS).includes(id);
  return extensions.some(({ id, isCritical }) => isCritical && !isHandled(id))
    ? 'unhandled critical extension'
    : undefined;
}

function usageProblem(certificate: X509Certificate, purpose: Purpose): string | undefined {
  if (!isCurrent(certificate)) {
    return `certificate has expired or is not yet valid: valid from ${certificate.validFrom} to ${certificate.validTo}`;
  }
  const usages = itemsOf(certificate, 'extendedKeyUsage')?.map(objectId);
  if (usages !== undefined && !usages.includes(PURPOSE_IDS[purpose]) && !usages.includes(ANY_PURPOSE_ID))
    return `certificate specifies an incompatible key usage: ${purpose} is required`;
  return isSecureKey(fieldsOf(certificate).publicKey)
    ? undefined
    : 'certificate has a weak or unsupported key';
}

function signingProblem(
  certificate: X509Certificate,
  depth: number,
  anchorDepth: number,
): string | undefined {
  const { isVersion1, signatureAlgorithm } = fieldsOf(certificate);
  if (depth < anchorDepth && !isSecureSignature(signatureAlgorithm))
    return 'certificate is signed with an insecure algorithm, such as SHA-1';
  const constraints = itemsOf(certificate, 'basicConstraints') ?? [];
  const limit = constraints.find(({ tag }) => tag === INTEGER);
  const maxIntermediates = limit === undefined ? Infinity : unsigned(limit.content);
  if (depth === 0) return undefined;
  // A version 1 root has no extensions that could mark it as a CA.
  if (depth === anchorDepth && isVersion1 && isSignedBy(certificate, certificate)) return undefined;
  const isCa = constraints.some(({ tag, content }) => tag === BOOLEAN && content[0] !== 0);
  const usage = extensionOf(certificate, 'keyUsage');
  const usageBits = usage === undefined ? KEY_CERT_SIGN : (firstContent(usage.value, BIT_STRING)[1] ?? 0);
  if (!isCa || (usageBits & KEY_CERT_SIGN) === 0)
    return 'certificate is not authorized to sign other certificates';
  return depth - 1 > maxIntermediates ? 'too many intermediates for path length constraint' : undefined;
}

/** @param issued the certificates below `issuer` */
function nameProblem(issuer: X509Certificate, issued: Path, options: ChainOptions): string | undefined {
  const constraints = extensionOf(issuer, 'nameConstraints');
  if (constraints === undefined) return undefined;
  if (hasOtherForms(constraints.value) && (constraints.isCritical || options.hasPassedOpenSsl !== true))
    return 'certificate has unsupported name constraints';
  const names = issued.flatMap((certificate) => itemsOf(certificate, 'alternativeNames') ?? []);
  return permitsNames(constraints.value, names)
    ? undefined
    : 'a root or intermediate certificate is not authorized to sign for this name';
}

function quoted(name: string | undefined): string {
  return JSON.stringify((name ?? '').replaceAll('\n', ', '));
}
