// Creates keys and signs certificates, for --auto-tls and `etcdutl certs`.
import { createPublicKey, generateKeyPairSync, type KeyObject } from 'node:crypto';
import { isIP } from 'node:net';
import { nodeDisk, writeFileDurably } from '@quorate/host';
import { TlsError } from './errors.ts';
import { x509 } from './x509-module.ts';

/** Certificates are valid from this long before they are made, for peers whose clocks are behind. */
const BACKDATE_MS = 3_600_000;

const CURVES: Readonly<Record<string, string>> = {
  prime256v1: 'P-256',
  secp384r1: 'P-384',
  secp521r1: 'P-521',
};

export interface CertificateRequest {
  /** Attributes of the subject, such as `{ CN: 'alice' }`. */
  readonly subject: Readonly<Record<string, string>>;
  readonly key: KeyObject;
  readonly notAfter: Date;
  readonly isCa: boolean;
  readonly usages: readonly ('serverAuth' | 'clientAuth')[];
  readonly hosts: readonly string[];
}

export interface Issuer {
  /** PEM. */
  readonly certificate: string;
  readonly key: KeyObject;
}

export function generateKey(): KeyObject {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
}

/** Replaces the file atomically, so a running member never reads half of it. */
export function writePem(path: string, contents: string | KeyObject): void {
  const pem = typeof contents === 'string' ? contents : contents.export({ type: 'pkcs8', format: 'pem' });
  writeFileDurably(nodeDisk, path, [Buffer.from(pem)], { allowUnsyncedDirectory: true });
}

function signingKey(key: KeyObject): Promise<CryptoKey> {
  const namedCurve = CURVES[key.asymmetricKeyDetails?.namedCurve ?? ''];
  if (namedCurve === undefined && key.asymmetricKeyType !== 'rsa') {
    throw new TlsError(`cannot sign with a key of type ${key.asymmetricKeyType}; use RSA or ECDSA`);
  }
  const algorithm = namedCurve
    ? { name: 'ECDSA', namedCurve }
    : { name: 'RSASSA-PKCS1-v1_5', hash: 'SHA-256' };
  return crypto.subtle.importKey('pkcs8', key.export({ type: 'pkcs8', format: 'der' }), algorithm, false, [
    'sign',
  ]);
}

/** @param issuer without one, the certificate is self-signed @returns PEM */
export async function issueCertificate(request: CertificateRequest, issuer?: Issuer): Promise<string> {
  const library = x509();
  const { digitalSignature, keyCertSign, cRLSign } = library.KeyUsageFlags;
  const publicKey = new library.PublicKey(
    createPublicKey(request.key).export({ type: 'spki', format: 'der' }),
  );
  const subject = new library.Name(
    Object.entries(request.subject).map(([type, value]) => ({ [type]: [{ utf8String: value }] })),
  );
  const parent = issuer === undefined ? undefined : new library.X509Certificate(issuer.certificate);
  const parentKeyId = parent?.getExtension(library.SubjectKeyIdentifierExtension)?.keyId;
  const names = [...new Set(request.hosts)].map(
    (value) => ({ type: isIP(value) ? 'ip' : 'dns', value }) as const,
  );
  const usages = request.usages.map((usage) => library.ExtendedKeyUsage[usage]);
  const key = await signingKey(issuer?.key ?? request.key);
  const certificate = await library.X509CertificateGenerator.create(
    {
      subject,
      issuer: parent?.subjectName ?? subject,
      notBefore: new Date(Date.now() - BACKDATE_MS),
      notAfter: request.notAfter,
      publicKey,
      signingKey: key,
      signingAlgorithm: { name: key.algorithm.name, hash: 'SHA-256' },
      extensions: [
        new library.BasicConstraintsExtension(request.isCa, undefined, true),
        new library.KeyUsagesExtension(digitalSignature | (request.isCa ? keyCertSign | cRLSign : 0), true),
        await library.SubjectKeyIdentifierExtension.create(publicKey, false, crypto),
        ...(parentKeyId === undefined ? [] : [new library.AuthorityKeyIdentifierExtension(parentKeyId)]),
        ...(usages.length === 0 ? [] : [new library.ExtendedKeyUsageExtension(usages)]),
        ...(names.length === 0 ? [] : [new library.SubjectAlternativeNameExtension(names)]),
      ],
    },
    crypto,
  );
  return `${certificate.toString('pem')}\n`;
}
