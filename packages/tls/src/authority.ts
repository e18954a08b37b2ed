// A directory with a CA and the certificates that it has issued: `ca.crt`, `ca.key`, `NAME.crt` and `NAME.key`.
import { createPrivateKey, type KeyObject, randomBytes, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { TlsError } from './errors.ts';
import { readKeyPair } from './files.ts';
import { generateKey, type Issuer, issueCertificate, writePem } from './issue.ts';
import { commonName } from './names.ts';
import { x509 } from './x509-module.ts';

/** All members share one common name, so that `--peer-cert-allowed-cn` admits them, now and later, but no client. */
export const MEMBER_COMMON_NAME = 'etcd-member';

const DAY_MS = 86_400_000;
const CA_VALIDITY_MS = 3650 * DAY_MS;
const LOCAL_HOSTS = ['localhost', '127.0.0.1'];
/** A name is both a file name and a common name, which has at most 64 characters. */
const NAME = /^\w[\w.@+-]{0,63}$/;
const DNS_NAME = /^(?=.{1,253}$)(\*\.)?([\w-]{1,63}\.)*(?!\d+$)[\w-]{1,63}$/;

export interface Identity {
  readonly name: string;
  /** The names and addresses of a member. Undefined for a client. */
  readonly hosts?: readonly string[] | undefined;
  /** A client whose certificate has no common name, so that it names no user. */
  readonly isProxy?: boolean | undefined;
}

type Role = 'member' | 'proxy' | 'client';

function roleOf({ hosts, isProxy }: Omit<Identity, 'name'>): Role {
  if (hosts !== undefined) return 'member';
  return isProxy === true ? 'proxy' : 'client';
}

export interface IssuedCertificate extends Identity {
  readonly role: Role;
  readonly isRenewal: boolean;
  readonly notAfter: Date;
}

function checkIdentities(identities: readonly Identity[]): void {
  // Compare names in lower case, because some file systems ignore case.
  const taken = new Set(['ca', MEMBER_COMMON_NAME]);
  for (const { name, hosts = [] } of identities) {
    const quoted = JSON.stringify(name);
    if (!NAME.test(name))
      throw new TlsError(`the name ${quoted} must be 1 to 64 letters, digits and "_.@+-"`);
    if (taken.has(name.toLowerCase())) throw new TlsError(`the name ${quoted} is reserved or given twice`);
    taken.add(name.toLowerCase());
    const bad = hosts.find((host) => !DNS_NAME.test(host) && (isIP(host) === 0 || host.includes('%')));
    if (bad !== undefined) {
      throw new TlsError(
        `${JSON.stringify(bad)} is not a host name or IP address; give it without scheme and port`,
      );
    }
  }
}

export class Authority {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
  }

  path(name: string, kind: 'crt' | 'key'): string {
    return join(this.#directory, `${name}.${kind}`);
  }

  /**
   * Issues or renews the certificates, and creates the CA if the directory has none. A renewal keeps the key and the
   * earlier hosts. Nothing is written unless all identities are valid.
   * @param identities none: every certificate in the directory that this CA has issued
   * @throws TlsError
   */
  async issue(identities: readonly Identity[], days: number): Promise<IssuedCertificate[]> {
    checkIdentities(identities);
    if (identities.length === 0 && this.#names().length === 0) {
      throw new TlsError(
        `${this.#directory} has no certificate to renew; name one with --member or --client`,
      );
    }
    const ca = await this.#openCa();
    const caCertificate = new X509Certificate(ca.certificate);
    const caExpiry = Date.parse(caCertificate.validTo);
    if (!caCertificate.ca || caExpiry < Date.now()) {
      const problem = caCertificate.ca ? 'has expired' : 'is not a CA certificate';
      throw new TlsError(`${this.path('ca', 'crt')} ${problem}; use a new directory for a new CA`);
    }
    const notAfter = new Date(Math.min(caExpiry, Date.now() + days * DAY_MS));
    const wanted = identities.length > 0 ? identities : this.#names().map((name) => ({ name }));
    const files: [path: string, contents: string | KeyObject][] = [];
    const issued: IssuedCertificate[] = [];
    for (const identity of wanted as readonly Identity[]) {
      const { name } = identity;
      const earlier = this.#read(name, caCertificate);
      const role = roleOf(earlier ?? identity);
      if (identities.length > 0 && role !== roleOf(identity))
        throw new TlsError(`${this.path(name, 'crt')} belongs to a ${role}`);
      const isMember = role === 'member';
      const hosts = isMember ? [...(earlier?.hosts ?? []), ...(identity.hosts ?? []), ...LOCAL_HOSTS] : [];
      const key = earlier?.key ?? generateKey();
      const subject = {
        member: { OU: name, CN: MEMBER_COMMON_NAME },
        proxy: { OU: name },
        client: { CN: name },
      }[role];
      const usages = isMember ? (['serverAuth', 'clientAuth'] as const) : (['clientAuth'] as const);
      const certificate = await issueCertificate({ subject, key, notAfter, isCa: false, usages, hosts }, ca);
      if (earlier === undefined) files.push([this.path(name, 'key'), key]);
      files.push([this.path(name, 'crt'), certificate]);
      issued.push({
        name,
        hosts: isMember ? [...new Set(hosts)] : undefined,
        role,
        isRenewal: !!earlier,
        notAfter,
      });
    }
    for (const [path, contents] of files) writePem(path, contents);
    return issued;
  }

  #names(): string[] {
    const files = existsSync(this.#directory) ? readdirSync(this.#directory) : [];
    return files
      .filter((file) => file.endsWith('.crt') && file !== 'ca.crt')
      .map((file) => file.slice(0, -4));
  }

  async #openCa(): Promise<Issuer> {
    const [certFile, keyFile] = [this.path('ca', 'crt'), this.path('ca', 'key')];
    if (!existsSync(certFile) && !existsSync(keyFile) && this.#names().length === 0) {
      const key = generateKey();
      // A unique name keeps two CAs apart in one CA file, as during a change of CA.
      const subject = { CN: `etcd CA ${randomBytes(4).toString('hex')}` };
      const notAfter = new Date(Date.now() + CA_VALIDITY_MS);
      const certificate = await issueCertificate({
        subject,
        key,
        notAfter,
        isCa: true,
        usages: [],
        hosts: [],
      });
      mkdirSync(this.#directory, { recursive: true, mode: 0o700 });
      writePem(keyFile, key);
      writePem(certFile, certificate);
    }
    const missing = [certFile, keyFile].find((path) => !existsSync(path));
    if (missing !== undefined) {
      throw new TlsError(
        `${missing} is missing, and a CA is never replaced; restore it or use a new directory`,
      );
    }
    const { cert, key } = readKeyPair(certFile, keyFile);
    return { certificate: new X509Certificate(cert).toString(), key: createPrivateKey(key) };
  }

  /** An earlier certificate of this name. One that was made by other means is refused, because renewal would change it. */
  #read(name: string, ca: X509Certificate): (Omit<Identity, 'name'> & { key: KeyObject }) | undefined {
    const certFile = this.path(name, 'crt');
    if (!existsSync(certFile)) return undefined;
    const { cert, key } = readKeyPair(certFile, this.path(name, 'key'));
    const certificate = new X509Certificate(cert);
    const isMember = commonName(certificate) === MEMBER_COMMON_NAME;
    const isClient = commonName(certificate) === name && certificate.subjectAltName === undefined;
    const isProxy =
      certificate.toLegacyObject().subject?.OU === name &&
      !commonName(certificate) &&
      certificate.subjectAltName === undefined;
    if (!certificate.verify(ca.publicKey) || !(isMember || isClient || isProxy)) {
      throw new TlsError(
        `${certFile} was not issued by this command with this CA; move it out of the directory`,
      );
    }
    const { X509Certificate: Parsed, SubjectAlternativeNameExtension } = x509();
    const names =
      new Parsed(certificate.raw).getExtension(SubjectAlternativeNameExtension)?.names.items ?? [];
    return {
      key: createPrivateKey(key),
      hosts: isMember ? names.map(({ value }) => value) : undefined,
      isProxy,
    };
  }
}
