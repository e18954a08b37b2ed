// What TLS reads itself: revocation lists, name constraints, PEM framing and the names in a certificate.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { crlSerials } from '../../../../packages/tls/dist/crl-serials.js';
import { permitsNames } from '../../../../packages/tls/dist/name-constraints.js';
import { alternativeNames, commonName, matchesHost } from '../../../../packages/tls/dist/names.js';
import { pemBlocks, withoutBlanks } from '../../../../packages/tls/dist/pem.js';
import { issue, revocationList } from '../../../../packages/tls/dist/testing/pki.js';
import { verifyChain } from '../../../../packages/tls/dist/verify-chain.js';
import { type FuzzTarget, text } from '../target.ts';

const hex = (digits: string): Buffer => Buffer.from(digits, 'hex');
const ONLY_EXAMPLE_COM = `3011a00f300d820b${text('example.com').toString('hex')}`;

const root = await issue({ subject: 'CN=root', isCa: true, critical: { '2.5.29.30': ONLY_EXAMPLE_COM } });
const leaf = await issue({
  issuer: root,
  subject: 'O=a,CN=b,CN=c',
  hosts: ['*.example.com', '::1'],
  usages: ['any'],
});
const lists = [await revocationList(root, []), await revocationList(root, [leaf, root])];
const anchor = new X509Certificate(root.cert);
const genuine = new X509Certificate(leaf.cert);

/** Undefined if `read` refuses the input. The DER readers throw Error, or RangeError past the end of the input. */
function unlessMalformed<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError || (error as Error).constructor === Error) return undefined;
    throw error;
  }
}

function readList(input: Buffer): void {
  const serials = unlessMalformed(() => crlSerials(input));
  for (const serial of serials ?? [])
    assert.ok(input.includes(hex(serial)), 'a serial number is in the list');
}

function readConstraints(input: Buffer): void {
  const names = [
    { tag: 0x82, content: text('a.example.com') },
    { tag: 0x82, content: text('*.test') },
    { tag: 0x87, content: hex('7f000001') },
    { tag: 0x81, content: text('a@example.com') },
    { tag: 0x86, content: text('spiffe://example.com/a') },
  ];
  const all = unlessMalformed(() => permitsNames(input, names));
  if (all === undefined) return;
  const each = names.every((name) => permitsNames(input, [name]));
  assert.equal(all, each, 'names are permitted together if each is');
}

function readPem(input: Buffer): void {
  const tidy = withoutBlanks(input.toString());
  assert.equal(withoutBlanks(tidy), tidy);
  for (const block of pemBlocks(tidy, 'CERTIFICATE')) assert.doesNotMatch(block, /\n\s/);
}

function readCertificate(input: Buffer): void {
  const certificate = unlessMalformed(() => new X509Certificate(input));
  if (certificate === undefined) return;
  commonName(certificate);
  const { hosts } = alternativeNames(certificate);
  if (matchesHost(certificate, 'bank.test')) assert.ok(hosts.some((host) => /^(bank|\*)\.test$/i.test(host)));
  matchesHost(certificate, '::1');
  if (verifyChain([certificate], [anchor], 'clientAuth') === undefined) {
    const { serialNumber } = certificate;
    assert.ok(
      [genuine, anchor].some((one) => one.serialNumber === serialNumber),
      'only a signed certificate is trusted',
    );
  }
}

const DER_WORDS = ['3000', '3081', '3084ffffffff', '3080', '0200', 'a000', 'a100', '8200', '8708'].map(hex);
const bounds = { maxBytes: 2048, memoryBytes: 4 << 20 };

export const targets: readonly FuzzTarget[] = [
  { name: 'tls-crl', run: readList, ...bounds, seeds: () => lists, words: DER_WORDS },
  {
    name: 'tls-constraints',
    run: readConstraints,
    ...bounds,
    seeds: () => [ONLY_EXAMPLE_COM, '3015a00c300a87087f000000ff000000a1053003820161'].map(hex),
    words: DER_WORDS,
  },
  {
    name: 'tls-pem',
    run: readPem,
    ...bounds,
    seeds: () => [text(root.cert, leaf.key)],
    words: ['-----BEGIN CERTIFICATE-----', '-----END CERTIFICATE-----', '\r\n', ' ', '\ufeff'],
  },
  {
    name: 'tls-certificate',
    run: readCertificate,
    maxBytes: 2048,
    memoryBytes: 64 << 20,
    seeds: () => [genuine.raw, anchor.raw],
    words: [...DER_WORDS, ', DNS:bank.test', 'bank.test', '\0', '"'],
  },
];
