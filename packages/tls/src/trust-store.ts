// The certificates that one side of a connection trusts. As in Go, each of them is a trust anchor, self-signed or not.
import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { fieldsOf } from './certificate-fields.ts';
import { sentChain } from './peer-chain.ts';
import { fromPem, pemBlocks } from './pem.ts';
import { type ChainOptions, type Purpose, verifyChain } from './verify-chain.ts';

interface Anchor {
  readonly pem: string;
  readonly der: Buffer;
  /** It carries OpenSSL's own trust settings, which may also distrust it. */
  readonly needsOpenSsl: boolean;
  /** Made on first use, because the system has some 150 roots. Empty if the entry is damaged. */
  parsed?: readonly X509Certificate[];
}

export class TrustStore {
  readonly #purpose: Purpose;
  readonly #anchors: readonly Anchor[];

  /** @param bundles PEM texts */
  constructor(bundles: readonly string[], purpose: Purpose) {
    this.#purpose = purpose;
    this.#anchors = (['CERTIFICATE', 'TRUSTED CERTIFICATE'] as const).flatMap((label) =>
      pemBlocks(bundles.join('\n'), label).map((pem) => ({
        pem,
        der: fromPem(pem),
        needsOpenSsl: label !== 'CERTIFICATE',
      })),
    );
  }

  /** Why the peer's chain is not trusted; undefined if it is. @param chain from `presumedChain` */
  verify(socket: TLSSocket, chain: readonly X509Certificate[], options: ChainOptions): string | undefined {
    let problem = this.#problem(chain, options);
    // OpenSSL may have found a path through certificates that the presumed chain lacks. It gives this error if the path ends at an
    // anchor that is not self-signed.
    const hasPath =
      options.hasPassedOpenSsl === true || String(socket.authorizationError) === 'UNABLE_TO_GET_ISSUER_CERT';
    if (problem !== undefined && hasPath) problem = this.#problem([...chain, ...sentChain(socket)], options);
    return problem === undefined ? undefined : `tls: failed to verify certificate: ${problem}`;
  }

  #problem(chain: readonly X509Certificate[], options: ChainOptions): string | undefined {
    const issuers = chain.map((certificate) => fieldsOf(certificate).issuer);
    const candidates = this.#anchors
      .filter(({ der }) => issuers.some((name) => der.includes(name)))
      .filter(({ needsOpenSsl }) => !needsOpenSsl || options.hasPassedOpenSsl === true)
      .flatMap((anchor) => (anchor.parsed ??= parse(anchor.pem)));
    return verifyChain(chain, candidates, this.#purpose, options);
  }
}

function parse(pem: string): X509Certificate[] {
  try {
    return [new X509Certificate(pem)];
  } catch {
    return []; // A damaged entry is not trusted. CA files in the settings are checked when they are read.
  }
}
