// Certificates and revocation lists for tests, including the odd and the invalid.
import { createPrivateKey, generateKeyPairSync, type KeyObject, sign, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { Extension } from '@peculiar/x509';
import { type Element, SEQUENCE, signedFields } from '../der.ts';
import { toPem } from '../pem.ts';
import { x509 } from '../x509-module.ts';

/** A certificate and its key, in PEM. */
export interface Identity {
  readonly cert: string;
  readonly key: string;
}

export interface Profile {
  readonly subject?: string;
  /** Default: self-signed. */
  readonly issuer?: Identity;
  /** Default: new ones on P-256, the only kind that can issue certificates. */
  readonly keys?: { readonly publicKey: KeyObject; readonly privateKey: KeyObject };
  readonly isCa?: boolean;
  readonly pathLength?: number;
  /** Default: the loopback names, or none for a CA. */
  readonly hosts?: readonly string[];
  readonly usages?: readonly (keyof typeof USAGES)[];
  readonly notBeforeMs?: number;
  readonly notAfterMs?: number;
  readonly hash?: 'SHA-1' | 'SHA-256';
  /** In hex. */
  readonly serial?: string;
  /** Further critical extensions: DER in hex, by OID. */
  readonly critical?: Readonly<Record<string, string>>;
}

export const DAY_MS = 86_400_000;
const USAGES = { server: '1.3.6.1.5.5.7.3.1', client: '1.3.6.1.5.5.7.3.2', any: '2.5.29.37.0' } as const;
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

function signingKey(pem: string): Promise<CryptoKey> {
  const der = createPrivateKey(pem).export({ type: 'pkcs8', format: 'der' });
  return crypto.subtle.importKey('pkcs8', new Uint8Array(der), ALGORITHM, false, ['sign']);
}

function extensionsOf(profile: Profile): Extension[] {
  const library = x509();
  const {
    isCa = false,
    hosts = isCa ? [] : ['localhost', '127.0.0.1', '::1'],
    usages,
    critical = {},
  } = profile;
  const names = hosts.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const);
  return [
    new library.BasicConstraintsExtension(isCa, profile.pathLength, true),
    ...(names.length === 0 ? [] : [new library.SubjectAlternativeNameExtension(names)]),
    ...(usages === undefined
      ? []
      : [new library.ExtendedKeyUsageExtension(usages.map((name) => USAGES[name]))]),
    ...Object.entries(critical).map(
      ([oid, hex]) => new library.Extension(oid, true, new Uint8Array(Buffer.from(hex, 'hex'))),
    ),
  ];
}

/** A new certificate. Like those of old cfssl releases, it has no key identifiers. */
export async function issue(profile: Profile = {}): Promise<Identity> {
  const library = x509();
  const { subject = 'CN=leaf', issuer, serial } = profile;
  const { keys = generateKeyPairSync('ec', { namedCurve: 'P-256' }) } = profile;
  const key = String(keys.privateKey.export({ type: 'pkcs8', format: 'pem' }));
  const publicKey = keys.publicKey.export({ type: 'spki', format: 'der' });
  const certificate = await library.X509CertificateGenerator.create({
    ...(serial === undefined ? {} : { serialNumber: serial }),
    subject,
    issuer: issuer === undefined ? subject : new library.X509Certificate(issuer.cert).subjectName,
    notBefore: new Date(profile.notBeforeMs ?? Date.now() - 10 * DAY_MS),
    notAfter: new Date(profile.notAfterMs ?? Date.now() + 10 * DAY_MS),
    publicKey: new Uint8Array(publicKey),
    signingKey: await signingKey(issuer?.key ?? key),
    signingAlgorithm: { ...ALGORITHM, hash: profile.hash ?? ALGORITHM.hash },
    extensions: extensionsOf(profile),
  });
  return { cert: `${certificate.toString('pem')}\n`, key };
}

export function encode({ tag, content }: Element): Buffer {
  const { length } = content;
  const lengthBytes =
    length < 0x80 ? [length] : length < 0x100 ? [0x81, length] : [0x82, length >> 8, length];
  return Buffer.concat([Buffer.from([tag, ...lengthBytes]), content]);
}

/** The same certificate without its version and extensions, as `openssl x509 -req` issues it without options. */
export function asVersion1({ cert, key }: Identity, issuer: Identity): Identity {
  const sequence = (...parts: Buffer[]): Buffer => encode({ tag: SEQUENCE, content: Buffer.concat(parts) });
  const fields = signedFields(new X509Certificate(cert).raw).slice(1, -1).map(encode);
  const signed = sequence(...fields);
  const bitString = { tag: 0x03, content: Buffer.concat([Buffer.of(0), sign('sha256', signed, issuer.key)]) };
  return { key, cert: toPem('CERTIFICATE', sequence(signed, fields[1] as Buffer, encode(bitString))) };
}

/** A list in DER whose next update is overdue. */
export async function revocationList(issuer: Identity, revoked: readonly Identity[]): Promise<Buffer> {
  const library = x509();
  const list = await library.X509CrlGenerator.create({
    issuer: new library.X509Certificate(issuer.cert).subjectName,
    thisUpdate: new Date(Date.now() - 2 * DAY_MS),
    nextUpdate: new Date(Date.now() - DAY_MS),
    signingKey: await signingKey(issuer.key),
    signingAlgorithm: ALGORITHM,
    entries: revoked.map(({ cert }) => ({
      serialNumber: new X509Certificate(cert).serialNumber,
      reason: library.X509CrlReason.keyCompromise,
    })),
  });
  return Buffer.from(list.rawData);
}
