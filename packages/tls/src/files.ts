// Reads and checks certificate, key and CA files, and reloads them when they change.
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { SEQUENCE } from './der.ts';
import { describeTlsError, TlsError, type TlsLogger } from './errors.ts';
import { pemBlocks, withoutBlanks } from './pem.ts';

/** Paths of PEM files. An empty path is the same as none. */
export interface FileSettings {
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  /** Without it, a client trusts the system's roots, and a listener asks for no certificate. */
  readonly caFile?: string | undefined;
  readonly logger?: TlsLogger | undefined;
  /** The owner's own check of the certificate, run at startup and at every reload. It throws to refuse the files. */
  readonly checkCertificate?: ((leaf: X509Certificate) => void) | undefined;
  /** Receives a function that reports what the next connection would use. */
  readonly monitor?: ((status: () => FileStatus[]) => void) | undefined;
}

export interface FileStatus {
  /** The path of a certificate or CA file. */
  readonly file: string;
  /** When the first of the certificates in use expires. */
  readonly expiry: Date | undefined;
  /** Whether the file or its key has changed and cannot be loaded, so that its earlier contents are in use. */
  readonly hasFailed: boolean;
}

/** The checked contents of the files. */
export interface TlsMaterial {
  readonly pair: KeyPair | undefined;
  readonly ca: string[] | undefined;
}

interface KeyPair {
  readonly cert: string;
  readonly key: string;
}

/** @throws TlsError */
export function readTlsFile(what: string, path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new TlsError(`cannot read the ${what} ${path}: ${(error as Error).message}`);
  }
}

/** What a file without PEM certificates seems to hold. */
function hintFor(bytes: Buffer): string {
  if (bytes.includes('PRIVATE KEY-----')) return ' but a private key; check whether the files are swapped';
  if (bytes.includes('CERTIFICATE REQUEST-----')) return ' but a signing request; have a CA sign it';
  return bytes[0] === SEQUENCE ? '; convert it from DER or PKCS #12 with openssl' : '';
}

function readCertificates(what: string, path: string): string {
  const bytes = readTlsFile(what, path);
  const text = withoutBlanks(bytes.toString());
  const blocks = [...pemBlocks(text, 'CERTIFICATE'), ...pemBlocks(text, 'TRUSTED CERTIFICATE')];
  if (blocks.length === 0)
    throw new TlsError(`the ${what} ${path} contains no PEM certificate${hintFor(bytes)}`);
  for (const [index, block] of blocks.entries()) {
    try {
      new X509Certificate(block);
    } catch (cause) {
      throw new TlsError(`certificate ${index + 1} in the ${what} ${path} is malformed`, { cause });
    }
  }
  return text;
}

function parseKey(text: string, path: string): KeyObject {
  if (/BEGIN ENCRYPTED|Proc-Type: 4,ENCRYPTED/.test(text)) {
    throw new TlsError(`the key file ${path} is encrypted; decrypt it with "openssl pkey"`);
  }
  try {
    return createPrivateKey(text);
  } catch (cause) {
    throw new TlsError(`the key file ${path} contains no valid PEM private key`, { cause });
  }
}

/** @throws TlsError naming the file at fault */
export function readKeyPair(certFile: string, keyFile: string): KeyPair {
  if (certFile === '' || keyFile === '') {
    throw new TlsError(`KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]`);
  }
  const cert = readCertificates('certificate file', certFile);
  const key = withoutBlanks(readTlsFile('key file', keyFile).toString());
  const privateKey = parseKey(key, keyFile);
  try {
    // Check the pair explicitly, because OpenSSL compares the certificate and the key only if they are of the same type.
    if (!new X509Certificate(cert).checkPrivateKey(privateKey)) {
      throw new Error('tls: private key does not match public key');
    }
    createSecureContext({ cert, key });
  } catch (error) {
    throw new TlsError(
      `cannot use the certificate file ${certFile} with the key file ${keyFile}: ${describeTlsError(error as Error)}`,
    );
  }
  return { cert, key };
}

/** Cached expiry times by path. Every metrics scrape requests the expiry of any CA file that no listener has loaded. */
const fileExpiries = new Map<string, { readonly state: string; readonly expiry: Date | undefined }>();

/** When the first of a file's certificates expires; undefined if it is not a readable certificate file. */
export function earliestExpiry(path: string): Date | undefined {
  const state = fileState(path);
  if (fileExpiries.get(path)?.state !== state) fileExpiries.set(path, { state, expiry: readExpiry(path) });
  return fileExpiries.get(path)?.expiry;
}

function readExpiry(path: string): Date | undefined {
  try {
    return expiryOf(statSync(path).isFile() ? withoutBlanks(readFileSync(path, 'latin1')) : '');
  } catch {
    return undefined;
  }
}

function expiryOf(pem: string): Date | undefined {
  const times = pemBlocks(pem, 'CERTIFICATE').map((block) => Date.parse(new X509Certificate(block).validTo));
  return times.length === 0 ? undefined : new Date(Math.min(...times));
}

/** Changes whenever the file is written, replaced or removed. */
function fileState(path: string): string {
  try {
    const { ino, size, mtimeNs, ctimeNs } = statSync(path, { bigint: true });
    return `${ino} ${size} ${mtimeNs} ${ctimeNs}`;
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code);
  }
}

/**
 * The reload order. The key pair comes first, so an incomplete renewal delays a new CA file, but an unusable CA file does not
 * delay a renewal.
 */
const PARTS = ['pair', 'ca'] as const;
type Part = (typeof PARTS)[number];

/**
 * Returns a getter for the result of calling `build` with the files' current contents. While changed files are unusable, as in
 * the middle of a renewal, their previous contents stay in use.
 * @throws TlsError if the files are unusable now
 */
export function reloading<T>(settings: FileSettings, build: (material: TlsMaterial) => T): () => T {
  const { certFile = '', keyFile = '', caFile = '', logger } = settings;
  const paths = { pair: [certFile, keyFile].filter(Boolean), ca: [caFile].filter(Boolean) };
  const stateOf = (part: Part): string => paths[part].map(fileState).join();
  const read = {
    pair: (): TlsMaterial['pair'] => {
      const pair = paths.pair.length === 0 ? undefined : readKeyPair(certFile, keyFile);
      if (pair !== undefined) settings.checkCertificate?.(new X509Certificate(pair.cert));
      return pair;
    },
    ca: (): TlsMaterial['ca'] => (caFile === '' ? undefined : [readCertificates('CA file', caFile)]),
  };
  const loadedStates = { pair: stateOf('pair'), ca: stateOf('ca') };
  let material: TlsMaterial = { pair: read.pair(), ca: read.ca() };
  let current = build(material);
  let failure: { readonly part: Part; readonly state: string } | undefined;
  // Cached, because every metrics scrape reads them and a CA bundle may be large.
  let expiries: Readonly<Record<Part, Date | undefined>> | undefined;
  // Reload only regular files, because a pipe, such as a shell's process substitution, can be read only once.
  const reloadable = PARTS.filter((part) =>
    paths[part].every((path) => statSync(path, { throwIfNoEntry: false })?.isFile() !== false),
  );
  const refresh = (): T => {
    for (const part of reloadable) {
      const state = stateOf(part);
      if (state === loadedStates[part]) continue;
      try {
        const changed = { ...material, [part]: read[part]() };
        current = build(changed);
        material = changed;
        expiries = undefined;
        loadedStates[part] = state;
        logger?.info('reloaded TLS certificates', { 'cert-file': certFile });
      } catch (error) {
        if (failure?.part !== part || failure.state !== state)
          logger?.warn('failed to reload TLS certificates; the previous ones stay in use', {
            'cert-file': certFile,
            error: (error as Error).message,
          });
        failure = { part, state };
        return current;
      }
    }
    failure = undefined;
    return current;
  };
  settings.monitor?.(() => {
    refresh();
    expiries ??= { pair: expiryOf(material.pair?.cert ?? ''), ca: expiryOf(material.ca?.[0] ?? '') };
    return PARTS.flatMap((part) => {
      const [file] = paths[part];
      return file === undefined ? [] : { file, expiry: expiries?.[part], hasFailed: failure?.part === part };
    });
  });
  return refresh;
}
