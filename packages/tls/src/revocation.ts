// Certificate revocation lists (RFC 5280 §5). As in etcd, only serial numbers count, and an overdue list still applies;
// OpenSSL's own check would refuse every connection then.
import type { X509Certificate } from 'node:crypto';
import { crlSerials } from './crl-serials.ts';
import { TlsError } from './errors.ts';
import { readTlsFile } from './files.ts';
import { fromPem, pemBlocks } from './pem.ts';
import { isSignedBy } from './verify-chain.ts';

function canonical(serialNumber: string): string {
  return serialNumber.toLowerCase().replace(/^0+(?=.)/, '');
}

export class RevocationList {
  readonly #path: string;
  #contents: Buffer | undefined;
  #serials: ReadonlySet<string> = new Set();

  /** @throws TlsError if the file is not a list in PEM or DER */
  constructor(path: string) {
    this.#path = path;
    this.#reload();
  }

  /**
   * Why the peer is refused; undefined if none of the certificates that it sent is revoked.
   * @param chain from `sentChain`
   * @throws TlsError if the file has become unusable
   */
  check(chain: readonly X509Certificate[]): string | undefined {
    this.#reload();
    for (const sent of chain) {
      // Skip a self-signed root. OpenSSL clients send it unasked, and its serial number may equal that of a certificate it has
      // revoked.
      if (this.#serials.has(canonical(sent.serialNumber)) && (sent === chain[0] || !isSignedBy(sent, sent))) {
        return `transport: certificate serial ${canonical(sent.serialNumber)} revoked`;
      }
    }
    return undefined;
  }

  #reload(): void {
    const contents = readTlsFile('certificate revocation list', this.#path);
    if (this.#contents?.equals(contents) === true) return;
    const blocks = pemBlocks(contents.toString('latin1'), 'X509 CRL');
    try {
      const lists = blocks.length > 0 ? blocks.map(fromPem) : [contents];
      this.#serials = new Set(lists.flatMap(crlSerials).map(canonical));
    } catch (cause) {
      throw new TlsError(
        `cannot use the certificate revocation list ${this.#path}: expected a CRL in PEM or DER`,
        { cause },
      );
    }
    this.#contents = contents;
  }
}
