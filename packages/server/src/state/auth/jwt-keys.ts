// Reads the key files named in `--auth-token jwt,…` and checks that they suit the signing method.
import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { JwtSettings } from '../../contracts/auth-settings.ts';

export interface JwtKeys {
  /** Undefined on a member that only verifies tokens. */
  readonly signing: KeyObject | undefined;
  readonly verifying: KeyObject;
}

const MIN_RSA_BITS = 2048;
const CURVES: Readonly<Record<string, string>> = {
  ES256: 'prime256v1',
  ES384: 'secp384r1',
  ES512: 'secp521r1',
  EdDSA: 'ed25519',
};

/** @throws Error naming the file and its problem, never its content */
export function readJwtKeys({ signMethod, privateKeyFile, publicKeyFile }: JwtSettings): JwtKeys {
  if (signMethod.startsWith('HS')) {
    const secret = readKey(privateKeyFile, createSecretKey);
    if (secret === undefined) throw new Error(`${signMethod} needs its secret in priv-key`);
    return { signing: secret, verifying: secret };
  }
  const signing = readKey(privateKeyFile, createPrivateKey);
  const derived = signing === undefined ? undefined : createPublicKey(signing);
  const verifying = readKey(publicKeyFile, createPublicKey) ?? derived;
  if (verifying === undefined) throw new Error(`${signMethod} needs priv-key, pub-key or both`);
  if (derived !== undefined && !isSameKey(derived, verifying)) {
    throw new Error(`public key ${publicKeyFile} does not match private key ${privateKeyFile}`);
  }
  const { namedCurve, modulusLength = MIN_RSA_BITS } = verifying.asymmetricKeyDetails ?? {};
  const needed = CURVES[signMethod] ?? 'rsa';
  const found = namedCurve ?? verifying.asymmetricKeyType;
  const file = privateKeyFile ?? publicKeyFile;
  if (found !== needed)
    throw new Error(`${signMethod} needs a key of type ${needed}, but ${file} is ${found}`);
  if (modulusLength < MIN_RSA_BITS) {
    throw new Error(
      `${signMethod} needs a key of at least ${MIN_RSA_BITS} bits, but ${file} has ${modulusLength}`,
    );
  }
  return { signing, verifying };
}

/** Comparing keys of different types leaves an error in OpenSSL's queue, which would fail the next unrelated call. */
export function isSameKey(a: KeyObject, b: KeyObject): boolean {
  return a.asymmetricKeyType === b.asymmetricKeyType && a.equals(b);
}

function readKey(path: string | undefined, parse: (content: Buffer) => KeyObject): KeyObject | undefined {
  if (path === undefined) return undefined;
  try {
    const content = readFileSync(path);
    if (content.length === 0) throw new Error('the file is empty');
    return parse(content);
  } catch (cause) {
    throw new Error(`cannot read a key from ${path}: ${(cause as Error).message}`, { cause });
  }
}
