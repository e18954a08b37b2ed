// The certificates that one side of a connection trusts. As in Go, each of them is a trust anchor, self-signed or not.
import { X509Certificate } from 'node:crypto';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import { MAX_CHAIN_LENGTH } from './limits.ts';
import { pemBlocks, toPem } from './pem.ts';
import { systemRoots } from './system-roots.ts';
import { allowsPurpose, isCurrent, type Purpose, verifyChain } from './verify-chain.ts';

/** What `openssl x509 -addtrust` appends to a certificate to make it an anchor for one purpose. */
const TRUST_SUFFIXES = {
  serverAuth: Buffer.from('300c300a06082b06010505070301', 'hex'),
  clientAuth: Buffer.from('300c300a06082b06010505070302', 'hex'),
} as const;

export class TrustStore {
  /** The `ca` option of a secure context. */
  readonly ca: string[];
  readonly #purpose: Purpose;
  /** Intermediate CAs marked as trusted. OpenSSL checks neither their validity period nor their purpose. */
  readonly #marked: readonly X509Certificate[] = [];
  #anchors: readonly X509Certificate[] | undefined;

  /** @param bundles PEM texts; undefined for the system's roots, which are parsed only if OpenSSL refuses a chain */
  constructor(bundles: readonly string[] | undefined, purpose: Purpose) {
    this.#purpose = purpose;
    if (bundles === undefined) {
      this.ca = systemRoots();
      return;
    }
    this.#anchors = parseAnchors(bundles);
    this.#marked = this.#anchors.filter(
      (one) => one.ca && one.subject !== one.issuer && isCurrent(one) && allowsPurpose(one, purpose),
    );
    const mark = ({ raw }: X509Certificate): string =>
      toPem('TRUSTED CERTIFICATE', Buffer.concat([raw, TRUST_SUFFIXES[purpose]]));
    // The marked copies come first, because OpenSSL keeps the first of two copies of a certificate.
    this.ca = [...this.#marked.map(mark), ...bundles];
  }

  /** Why the peer's chain is not trusted; undefined if it is. The socket's context must have been made with `ca`. */
  verify(socket: TLSSocket): string | undefined {
    if (socket.authorized && this.#marked.every(isCurrent)) return undefined;
    this.#anchors ??= parseAnchors(this.ca);
    const problem = verifyChain(presumedChain(socket), this.#anchors, this.#purpose);
    return problem === undefined ? undefined : `tls: failed to verify certificate: ${problem}`;
  }
}

function parseAnchors(bundles: readonly string[]): X509Certificate[] {
  return pemBlocks(bundles.join('\n'), 'CERTIFICATE').flatMap((block) => {
    try {
      return [new X509Certificate(block)];
    } catch {
      return []; // A damaged entry is not trusted. CA files in the settings are checked when they are read.
    }
  });
}

/** The peer's certificate and its issuers, which Node.js orders by name without checking signatures. */
function presumedChain(socket: TLSSocket): X509Certificate[] {
  const chain = new Set<DetailedPeerCertificate>();
  let next: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  while (next?.raw !== undefined && !chain.has(next) && chain.size < MAX_CHAIN_LENGTH) {
    chain.add(next);
    next = next.issuerCertificate;
  }
  return [...chain].map(({ raw }) => new X509Certificate(raw));
}
