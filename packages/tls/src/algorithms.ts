// The keys and signature algorithms that Go accepts in a chain. Object identifiers are written as their content in hex.
import {
  BIT_STRING,
  type Element,
  elements,
  firstContent,
  INTEGER,
  objectId,
  SEQUENCE,
  unsigned,
} from './der.ts';
import { MIN_RSA_BITS } from './limits.ts';

const RSA = '2a864886f70d010101';
const RSA_PSS = '2a864886f70d01010a';
const ELLIPTIC_CURVE = '2a8648ce3d0201';
const ED25519 = '2b6570';
/** P-224, P-256, P-384 and P-521. */
const CURVES = ['2b81040021', '2a8648ce3d030107', '2b81040022', '2b81040023'];
/** RSA and ECDSA, each with SHA-256, SHA-384 and SHA-512. */
const SIGNATURES = /^(2a864886f70d01010[bcd]|2a8648ce3d04030[234])$/;
const HASH_BYTES: Readonly<Record<string, number>> = {
  '608648016503040201': 32,
  '608648016503040202': 48,
  '608648016503040203': 64,
};

/** @param keyInfo the content of a SubjectPublicKeyInfo */
export function isSecureKey(keyInfo: Buffer): boolean {
  const [algorithm, key] = elements(keyInfo);
  if (algorithm === undefined || key?.tag !== BIT_STRING) return false;
  const [id, curve] = elements(algorithm.content);
  const type = objectId(id);
  if (type === ELLIPTIC_CURVE) return CURVES.includes(curve?.content.toString('hex') ?? '');
  if (type !== RSA) return type === ED25519;
  const modulus = firstContent(firstContent(key.content.subarray(1), SEQUENCE), INTEGER);
  return BigInt(`0x${modulus.toString('hex')}`) >> BigInt(MIN_RSA_BITS - 1) > 0n;
}

/** @param algorithm the content of an AlgorithmIdentifier */
export function isSecureSignature(algorithm: Buffer): boolean {
  const [id, parameters] = elements(algorithm);
  const type = objectId(id);
  if (type === RSA_PSS) return parameters !== undefined && isSecurePss(parameters);
  return type === ED25519 || SIGNATURES.test(type);
}

/** The message and the mask must use the same hash, and the salt must have its size. Omitted parameters (RFC 4055 §3.1) mean SHA-1. */
function isSecurePss({ content }: Element): boolean {
  const [hash, mask, salt] = elements(content);
  if (hash === undefined || mask === undefined || salt === undefined) return false;
  const [hashId] = elements(firstContent(hash.content, SEQUENCE));
  const [, maskHash] = elements(firstContent(mask.content, SEQUENCE));
  const [maskHashId] = elements(maskHash?.content ?? Buffer.of());
  return (
    objectId(hashId) === objectId(maskHashId) &&
    HASH_BYTES[objectId(hashId)] === unsigned(firstContent(salt.content, INTEGER))
  );
}
