// Draws certificate chains that are mostly valid, each with a few odd or invalid properties. It writes the DER itself, because
// libraries refuse to issue many of them.
import { constants, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import type { Draw } from '@quorate/simulator';
import { toPem } from '../../../packages/tls/dist/pem.js';
import { DAY_MS, encode } from '../../../packages/tls/dist/testing/pki.js';

export interface DrawnChain {
  /** The leaf, then the certificates that its holder sends with it. */
  readonly presented: readonly string[];
  readonly trusted: readonly string[];
  readonly purpose: 'serverAuth' | 'clientAuth';
  /** What was drawn, for the report of a failure. */
  readonly oddities: readonly string[];
}

const hex = (text: string): Buffer => Buffer.from(text, 'hex');
const der = (tag: number, ...parts: Buffer[]): Buffer => encode({ tag, content: Buffer.concat(parts) });
const sequence = (...parts: Buffer[]): Buffer => der(0x30, ...parts);
const oid = (body: string): Buffer => der(0x06, hex(body));
const TRUE = hex('0101ff');
const integer = (value: number, tag = 0x02): Buffer => der(tag, Buffer.of(value));
const distinguishedName = (name: string): Buffer =>
  sequence(der(0x31, sequence(oid('550403'), der(0x0c, Buffer.from(name)))));
const time = (days: number): Buffer =>
  der(0x17, Buffer.from(new Date(Date.now() + days * DAY_MS).toISOString().replace(/^..|[-:T]|\.\d+/g, '')));

type KeyPair = Record<'publicKey' | 'privateKey', KeyObject>;

const ec = (namedCurve: string) => (): KeyPair => generateKeyPairSync('ec', { namedCurve });
const rsa = (modulusLength: number) => (): KeyPair => generateKeyPairSync('rsa', { modulusLength });
const KEY_KINDS = {
  p256: ec('P-256'),
  p224: ec('P-224'),
  p384: ec('P-384'),
  secp256k1: ec('secp256k1'),
  rsa768: rsa(768),
  rsa1024: rsa(1024),
  rsa2048: rsa(2048),
  ed25519: () => generateKeyPairSync('ed25519'),
  ed448: () => generateKeyPairSync('ed448'),
};
const keys = new Map<string, KeyPair>();

/** Each depth has its own key of each kind. They are kept, because RSA keys are slow to generate. */
function keyAt(depth: number, kind: keyof typeof KEY_KINDS): KeyPair {
  const key = keys.get(`${depth} ${kind}`) ?? KEY_KINDS[kind]();
  keys.set(`${depth} ${kind}`, key);
  return key;
}

/** The OIDs of ECDSA and of RSA with each hash. */
const HASHES = {
  sha256: ['2a8648ce3d040302', '2a864886f70d01010b'],
  sha1: ['2a8648ce3d0401', '2a864886f70d010105'],
  sha224: ['2a8648ce3d040301', '2a864886f70d01010e'],
  sha384: ['2a8648ce3d040303', '2a864886f70d01010c'],
} as const;

function signatureAlgorithm({ publicKey }: KeyPair, hash: keyof typeof HASHES): Buffer {
  const type = publicKey.asymmetricKeyType;
  if (type === 'rsa') return sequence(oid(HASHES[hash][1]), hex('0500'));
  return sequence(oid(type === 'ec' ? HASHES[hash][0] : type === 'ed25519' ? '2b6570' : '2b6571'));
}

/** RSASSA-PSS with SHA-256 (RFC 4055 §3.1). */
function pssAlgorithm(saltLength: number): Buffer {
  const hash = sequence(oid('608648016503040201'), hex('0500'));
  const mask = sequence(oid('2a864886f70d010108'), hash);
  return sequence(
    oid('2a864886f70d01010a'),
    sequence(der(0xa0, hash), der(0xa1, mask), der(0xa2, integer(saltLength))),
  );
}

/** The body of an extended key usage, by name. */
const PURPOSES = {
  server: '2b06010505070301',
  client: '2b06010505070302',
  any: '551d2500',
  malformed: '2b8001',
  code: '2b06010505070303',
  sgc: '6086480186f8420401',
};
/** The bit string of a key usage. */
const KEY_USAGES = { sign: '0780', certSign: '0204', both: '0284', encipher: '0520', none: '00' };

/** Any policy, 1.2.3.1 and 1.2.3.2. */
const POLICIES = ['551d2000', '2a0301', '2a0302'];

const NAMES = [
  'dns:a.example.com',
  'dns:example.com',
  'dns:*.example.com',
  'dns:A.Example.COM',
  'dns:b.a.example.com',
  'dns:aexample.com',
  'dns:other.test',
  'dns:example.com.',
  'dns:a..example.com',
  'dns:',
  'ip:7f000001',
  'ip:0a000001',
  // Go cannot parse an IPv4 address in IPv6 notation, so verify-chain.test.ts covers those.
  'ip:00000000000000000000fffe7f000001',
  'ip:00000000000000000000000000000001',
  'email:a@example.com',
  'email:example.com',
  'uri:spiffe://a.example.com/x',
  'uri:https://127.0.0.1/',
  'uri:urn:a',
];
const SUBTREES = [
  'dns:example.com',
  'dns:.example.com',
  'dns:a.example.com',
  'dns:.a.example.com',
  'dns:EXAMPLE.com',
  'dns:other.test',
  'dns:',
  'dns:example.com.',
  'ip:7f000000ff000000',
  'ip:0a000000ff000000',
  'ip:0a000000ffc00000',
  'ip:0000000000000000',
  'ip:7f000001ff00ff00',
  `ip:${'0'.repeat(64)}`,
  `ip:${'0'.repeat(20)}fffe7f000000${'f'.repeat(26)}000000`,
  'email:example.com',
  'email:.example.com',
  'email:a@example.com',
  'uri:example.com',
  'uri:.example.com',
  'directory:leaf',
];

function generalName(text: string): Buffer {
  const [, form = '', value = ''] = /^(\w+):(.*)/.exec(text) ?? [];
  if (form === 'directory') return der(0xa4, distinguishedName(value));
  if (form === 'ip') return der(0x87, hex(value));
  return der(form === 'dns' ? 0x82 : form === 'email' ? 0x81 : 0x86, Buffer.from(value));
}

interface Issued {
  readonly name: string;
  readonly key: KeyPair;
  readonly cert: string;
}

class Issuer {
  readonly oddities: string[] = [];
  readonly #draw: Draw;
  readonly #oddShare: number;
  readonly #policyWeight: number;
  #depth = 0;

  constructor(draw: Draw) {
    this.#draw = draw;
    this.#oddShare = draw.pick([0.02, 0.05, 0.1]);
    this.#policyWeight = draw.chance(0.25) ? 0.5 / this.#oddShare : 0.5;
  }

  /** Usually `usual`, and otherwise one of `others`. */
  vary<T>(what: string, usual: T, others: readonly T[], weight = 1): T {
    if (!this.#draw.chance(this.#oddShare * weight)) return usual;
    const value = this.#draw.pick(others);
    this.oddities.push(`depth ${this.#depth}: ${what} ${JSON.stringify(value)}`);
    return value;
  }

  /** @param depth 0 for the leaf */
  issue(depth: number, issuer: Issued | undefined): Issued {
    this.#depth = depth;
    const name = this.vary('subject', depth === 0 ? 'a.example.com' : `ca${depth}`, [issuer?.name ?? 'root']);
    const kinds = Object.keys(KEY_KINDS) as (keyof typeof KEY_KINDS)[];
    const key = keyAt(depth, this.vary('key', 'p256', kinds));
    const signer = this.vary('forged', false, [true], 0.3) ? keyAt(-1, 'p256') : (issuer?.key ?? key);
    const isEdwards = signer.publicKey.asymmetricKeyType?.startsWith('ed');
    const hash = this.vary('hash', 'sha256', ['sha1', 'sha224', 'sha384'] as const);
    const mayUsePss = signer.publicKey.asymmetricKeyType === 'rsa' && hash === 'sha256';
    const saltLength = mayUsePss ? this.vary('PSS salt', undefined, [32, 24], 8) : undefined;
    const algorithm = saltLength === undefined ? signatureAlgorithm(signer, hash) : pssAlgorithm(saltLength);
    const isVersion1 = this.vary('version 1', false, [true]);
    const [from = 0, to = 0] = this.vary<number[]>(
      'validity',
      [-1, 1],
      [
        [-2, -1],
        [1, 2],
      ],
      0.5,
    );
    const signed = sequence(
      ...(isVersion1 ? [] : [der(0xa0, integer(2))]),
      integer(this.vary('serial number', depth + 1, [0, 0xff], 0.3)),
      algorithm,
      distinguishedName(
        this.vary('issuer', issuer?.name ?? name, [(issuer?.name ?? name).toUpperCase()], 0.3),
      ),
      sequence(time(from), time(to)),
      distinguishedName(name),
      key.publicKey.export({ type: 'spki', format: 'der' }),
      ...(isVersion1 ? [] : [der(0xa3, sequence(...this.#extensions(depth > 0)))]),
    );
    const padding = saltLength === undefined ? {} : { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength };
    const signature = sign(isEdwards ? null : hash, signed, { key: signer.privateKey, ...padding });
    return {
      name,
      key,
      cert: toPem('CERTIFICATE', sequence(signed, algorithm, der(0x03, Buffer.of(0), signature))),
    };
  }

  #extensions(isIssuer: boolean): Buffer[] {
    const extensions: Buffer[] = [];
    const add = (what: string, id: string, isCritical: boolean, value: Buffer): void => {
      const flag = this.vary(`critical ${what}`, isCritical, [!isCritical]) ? [TRUE] : [];
      extensions.push(sequence(oid(id), ...flag, der(0x04, value)));
    };
    const some = <T>(values: readonly T[]): T[][] =>
      Array.from({ length: 4 }, (_, at) =>
        Array.from({ length: 1 + (at >> 1) }, () => this.#draw.pick(values)),
      );

    const isCa = this.vary<boolean | 'absent'>('CA', isIssuer, [!isIssuer, 'absent']);
    const pathLength = this.vary<number[]>('path length', [], [[0], [1], [2], [isIssuer ? 0xff : 0]], 2);
    if (isCa !== 'absent')
      add(
        'CA',
        '551d13',
        true,
        sequence(...(isCa ? [TRUE] : []), ...pathLength.map((length) => integer(length))),
      );
    const usage = this.vary(
      'key usage',
      undefined,
      Object.keys(KEY_USAGES) as (keyof typeof KEY_USAGES)[],
      2,
    );
    if (usage !== undefined) add('key usage', '551d0f', true, der(0x03, hex(KEY_USAGES[usage])));
    const purposes = this.vary(
      'purposes',
      undefined,
      [[], ...some(Object.keys(PURPOSES) as (keyof typeof PURPOSES)[])],
      2,
    );
    if (purposes !== undefined)
      add('purposes', '551d25', false, sequence(...purposes.map((name) => oid(PURPOSES[name]))));
    const names = this.vary(
      'names',
      isIssuer ? [] : ['dns:a.example.com'],
      [[], ...some(NAMES)],
      isIssuer ? 1 : 8,
    );
    if (names.length > 0) add('names', '551d11', false, sequence(...names.map(generalName)));
    const subtrees = ['permitted', 'excluded'].flatMap((list, at) => {
      const bases = this.vary(list, [], some(SUBTREES), isIssuer ? 4 : 0);
      return bases.length === 0 ? [] : [der(0xa0 + at, ...bases.map((base) => sequence(generalName(base))))];
    });
    if (subtrees.length > 0) add('constraints', '551d1e', true, sequence(...subtrees));
    // Policies matter only in combination, so some chains have many.
    const weight = this.#policyWeight;
    const policies = this.vary('policies', [], some(POLICIES), 2 * weight);
    if (policies.length > 0)
      add('policies', '551d20', false, sequence(...[...new Set(policies)].map((id) => sequence(oid(id)))));
    const mapping = this.vary(
      'maps',
      [],
      [[this.#draw.pick(POLICIES), this.#draw.pick(POLICIES)]],
      weight / 2,
    );
    if (mapping.length > 0) add('mapping', '551d21', true, sequence(sequence(...mapping.map(oid))));
    const limits = ['requires a policy after', 'inhibits mapping after'].flatMap((what, at) =>
      this.vary<number[]>(what, [], [[0], [1], [2]], weight / 2).map((count) => integer(count, 0x80 + at)),
    );
    if (limits.length > 0) add('policy constraints', '551d24', true, sequence(...limits));
    for (const count of this.vary<number[]>('inhibits any policy after', [], [[0], [1]], weight / 2))
      add('inhibition', '551d36', true, integer(count));
    if (this.vary('unknown extension', false, [true]))
      add('unknown', '2a0304', this.#draw.chance(0.5), hex('0500'));
    if (this.vary('duplicate extension', false, [true], 0.3)) extensions.push(...extensions.slice(0, 1));
    // The list of extensions may not be empty.
    return [...extensions, sequence(oid('2a0305'), der(0x04, hex('0500')))];
  }
}

export function drawChain(draw: Draw): DrawnChain {
  const issuer = new Issuer(draw);
  const path: Issued[] = [];
  for (let depth = draw.pick([0, 1, 1, 2, 2, 2, 3]); depth >= 0; depth--)
    path.unshift(issuer.issue(depth, path[0]));
  const certs = path.map(({ cert }) => cert);
  const anchor = issuer.vary('anchor', certs.length - 1, [...certs.keys()], 4);
  const omitted = issuer.vary('omits', draw.pick([certs.length - 1, -1]), [1], 0.5);
  return {
    presented: certs.filter((_, depth) => depth === 0 || depth !== omitted),
    trusted: certs.slice(anchor, anchor + 1),
    purpose: draw.pick(['serverAuth', 'clientAuth'] as const),
    oddities: issuer.oddities,
  };
}
