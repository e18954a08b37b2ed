// The table of certificate setups, with Go etcd's verdict on each.
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  DAY_MS,
  type Identity,
  issue,
  type Profile,
  revocationList,
} from '../../../packages/tls/dist/testing/pki.js';

/** The roles in which a certificate is accepted. */
type Accepted = 'both' | 'client' | 'server' | 'none';

export interface Setup extends Identity {
  readonly name: string;
  readonly accepted: Accepted;
}

/** Setups that are presented to a verifier with the same settings. */
export interface SetupGroup {
  readonly name: string;
  readonly settings: {
    readonly certFile: string;
    readonly keyFile: string;
    readonly caFile: string;
    readonly crlFile?: string;
    readonly allowedCns?: readonly string[];
    readonly allowedHostnames?: readonly string[];
  };
  readonly setups: readonly Setup[];
}

/** The chain that is sent after the leaf is last. */
type Row = readonly [name: string, accepted: Accepted, leaf: Profile | Identity, ...chain: Identity[]];

/** The name constraint that permits only `example.com`. */
const ONLY_EXAMPLE_COM = { '2.5.29.30': `3011a00f300d820b${Buffer.from('example.com').toString('hex')}` };
/** Excludes `bad.example.com`, and permits only addresses in 127.0.0.0/8. */
const LOOPBACK_NOT_BAD = {
  '2.5.29.30': `3023a00c300a87087f000000ff000000a1133011820f${Buffer.from('bad.example.com').toString('hex')}`,
};
/** Permits only the directory name `O=a`. */
const ONLY_DIRECTORY = { '2.5.29.30': '3014a0123010a40e300c310a3008060355040a0c0161' };
/** The certificate policy 1.2.3.4. */
const POLICY = { '2.5.29.32': '3007300506032a0304' };
const EXPIRED: Profile = { notAfterMs: Date.now() - DAY_MS };

const ca = (name: string, profile: Profile = {}): Promise<Identity> =>
  issue({ subject: `CN=${name}`, isCa: true, ...profile });

const root = await ca('root');
const stranger = await ca('stranger');
const impostor = await ca('root');
const keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const middle = await ca('middle', { issuer: root, keys });
const formerMiddle = await ca('middle', { issuer: root, keys, ...EXPIRED });
const lower = await ca('lower', { issuer: middle });
const expiredMiddle = await ca('expired middle', { issuer: root, ...EXPIRED });
const lastCa = await ca('last', { issuer: root, pathLength: 0 });
const tooDeep = await ca('too deep', { issuer: lastCa });
const constrained = await ca('constrained', { issuer: root, critical: ONLY_EXAMPLE_COM });
const excluding = await ca('excluding', { issuer: root, critical: LOOPBACK_NOT_BAD });
const belowConstrained = await ca('below constrained', { issuer: constrained });
const directoryBound = await ca('directory', { issuer: root, critical: ONLY_DIRECTORY });
const anyUsageMiddle = await ca('any usage', { issuer: root, usages: ['any'] });
const notCa = await issue({ subject: 'CN=not a CA', issuer: root });
const revokedMiddle = await ca('revoked middle', { issuer: root });
const revokedLeaf = await issue({ issuer: root, serial: '0080ff' });
const anchor = await ca('anchor', { issuer: stranger });
const belowAnchor = await ca('below anchor', { issuer: anchor });
const lowest = await ca('lowest', { issuer: belowAnchor });
const sibling = await ca('sibling', { issuer: stranger });
const expiredAnchor = await ca('expired anchor', { issuer: stranger, ...EXPIRED });
const serverAnchor = await ca('server anchor', { issuer: stranger, usages: ['server'] });
const expiredRoot = await ca('expired root', EXPIRED);
const pinned = await issue({ subject: 'CN=pinned', issuer: stranger });
const trusted = [root, anchor, expiredAnchor, serverAnchor, expiredRoot, pinned];

const faults: readonly Row[] = [
  ['unknown CA', 'none', { issuer: stranger }, stranger],
  ['another CA with the trusted name', 'none', { issuer: impostor }, impostor],
  ['expired', 'none', EXPIRED],
  ['not yet valid', 'none', { notBeforeMs: Date.now() + DAY_MS }],
  ['SHA-1 signature', 'none', { hash: 'SHA-1' }],
  ['unknown critical extension', 'none', { critical: { '1.2.3.4': '0500' } }],
  ['missing intermediate', 'none', { issuer: middle }],
  ['forged intermediate signature', 'none', { issuer: await ca('middle') }, middle],
  ['expired intermediate', 'none', { issuer: expiredMiddle }, expiredMiddle],
  ['expired root', 'none', { issuer: expiredRoot }],
  ['expired intermediate as anchor', 'none', { issuer: expiredAnchor }],
  ['sibling of the anchor', 'none', { issuer: sibling }, sibling, stranger],
  ['issued by a leaf', 'none', { issuer: notCa }, notCa],
  ['issued by a pinned leaf', 'none', { issuer: pinned }],
  ['path too long', 'none', { issuer: tooDeep }, tooDeep, lastCa],
  ['outside the name constraints', 'none', { issuer: constrained }, constrained],
  ['anchor for servers only', 'server', { issuer: serverAnchor }],
];

/** With anyExtendedKeyUsage, which OpenSSL refuses. */
const named = (issuer: Identity, ...hosts: string[]): Profile => ({
  issuer,
  hosts: ['127.0.0.1', ...hosts],
  usages: ['any'],
});

const constraints: readonly Row[] = [
  ['a permitted name', 'both', named(constrained, 'A.example.com', 'example.com'), constrained],
  ['a permitted wildcard', 'both', named(constrained, '*.example.com'), constrained],
  ['a name that only ends like a permitted one', 'none', named(constrained, 'notexample.com'), constrained],
  ['one name of two not permitted', 'none', named(constrained, 'a.example.com', 'a.test'), constrained],
  ['not permitted by a higher CA', 'none', named(belowConstrained, 'a.test'), belowConstrained, constrained],
  ['a name that is not excluded', 'both', named(excluding, 'good.example.com'), excluding],
  ['an excluded name', 'none', named(excluding, 'a.BAD.example.com'), excluding],
  ['a wildcard that covers an excluded name', 'none', named(excluding, '*.example.com'), excluding],
  [
    'the same wildcard in a chain that OpenSSL accepts',
    'none',
    { issuer: excluding, hosts: ['127.0.0.1', '*.example.com'] },
    excluding,
  ],
  ['an address that is not permitted', 'none', named(excluding, '10.0.0.1'), excluding],
  ['an address of another family', 'none', named(excluding, '::1'), excluding],
  ['a directory name constraint', 'none', named(directoryBound), directoryBound],
  [
    'a client whose common name resembles a host outside the constraints',
    'client',
    { issuer: constrained, subject: 'CN=john.doe', hosts: [] },
    constrained,
  ],
  ['a critical certificate policy', 'both', { ...named(root), critical: POLICY }],
];

const chains: readonly Row[] = [
  ['ordinary', 'both', { usages: ['server', 'client'] }],
  ['no extended key usage', 'both', {}],
  ['serverAuth only', 'server', { usages: ['server'] }],
  ['clientAuth only', 'client', { usages: ['client'] }],
  ['anyExtendedKeyUsage', 'both', { usages: ['any'] }],
  ['anyExtendedKeyUsage below an intermediate', 'both', { usages: ['any'], issuer: middle }, middle],
  ['anyExtendedKeyUsage in an intermediate', 'both', { issuer: anyUsageMiddle }, anyUsageMiddle],
  ['intermediates out of order', 'both', { issuer: lower }, middle, lower],
  [
    'intermediates out of order below an intermediate anchor',
    'both',
    { issuer: lowest },
    belowAnchor,
    lowest,
  ],
  ['an expired copy before the intermediate', 'both', { issuer: middle }, formerMiddle, middle],
  ['intermediate as anchor', 'both', { issuer: anchor }],
  ['intermediate as anchor, whole chain sent', 'both', { issuer: anchor }, anchor, stranger],
  ['pinned leaf', 'both', pinned],
  [
    'within the name constraints',
    'both',
    { issuer: constrained, hosts: ['a.example.com', '127.0.0.1'] },
    constrained,
  ],
  ["the CA's subject", 'both', { subject: 'CN=root' }],
  ["the CA's subject, expired", 'none', { subject: 'CN=root', ...EXPIRED }],
  ["the CA's subject, self-signed", 'none', await issue({ subject: 'CN=root' })],
  ['no alternative names', 'client', { hosts: [] }],
  // Revocation lists apply to incoming connections only.
  ['revoked', 'server', revokedLeaf],
  ['revoked intermediate', 'server', { issuer: revokedMiddle }, revokedMiddle],
  ['revoked intermediate after the root', 'server', { issuer: revokedMiddle }, root, middle, revokedMiddle],
  [
    'revoked intermediate, anyExtendedKeyUsage',
    'server',
    { issuer: revokedMiddle, usages: ['any'] },
    revokedMiddle,
  ],
  ...constraints,
  ...faults,
];

const commonNames: readonly Row[] = [
  ['listed', 'both', { subject: 'CN=good' }],
  ['not listed', 'none', { subject: 'CN=bad' }],
  ['listed first of two', 'none', { subject: 'CN=good,CN=bad' }],
  ['listed last of two', 'both', { subject: 'CN=bad,CN=good' }],
  ['with a plus sign', 'both', { subject: 'CN=a\\+b' }],
  ['in another attribute', 'none', { subject: 'O=good' }],
];

const hostnames: readonly Row[] = [
  ['listed', 'both', { hosts: ['127.0.0.1', 'A.etcd.test'] }],
  ['covered by a wildcard', 'both', { hosts: ['127.0.0.1', '*.etcd.test'] }],
  ['covered by a wildcard on a one-label domain', 'both', { hosts: ['127.0.0.1', '*.svc'] }],
  ['the listed wildcard', 'both', { hosts: ['127.0.0.1', '*.wild.test'] }],
  ['below the listed wildcard', 'none', { hosts: ['127.0.0.1', 'a.wild.test'] }],
  ['wildcard one level up', 'none', { hosts: ['127.0.0.1', '*.test'] }],
  ['IPv6 address', 'both', { hosts: ['127.0.0.1', 'fd00::1'] }],
  ['common name only', 'none', { subject: 'CN=a.etcd.test', hosts: ['127.0.0.1'] }],
];

async function setupOf([name, accepted, leaf, ...chain]: Row): Promise<Setup> {
  const identity = 'cert' in leaf ? leaf : await issue({ issuer: root, ...leaf });
  return { name, accepted, key: identity.key, cert: [identity, ...chain].map(({ cert }) => cert).join('') };
}

/** Writes the verifier's files to `directory`. */
export async function setupGroups(directory: string): Promise<SetupGroup[]> {
  const write = (name: string, contents: string | Buffer): string => {
    writeFileSync(join(directory, name), contents);
    return join(directory, name);
  };
  const own = await issue({ issuer: root, subject: 'CN=good', hosts: ['127.0.0.1', 'a.etcd.test'] });
  const files = {
    certFile: write('cert.pem', own.cert),
    keyFile: write('key.pem', own.key),
    caFile: write('ca.pem', trusted.map(({ cert }) => cert).join('')),
  };
  const group = async (
    name: string,
    rows: readonly Row[],
    settings: Partial<SetupGroup['settings']>,
  ): Promise<SetupGroup> => ({
    name,
    settings: { ...files, ...settings },
    setups: await Promise.all(rows.map(setupOf)),
  });
  return [
    await group('chains', chains, {
      crlFile: write('crl.der', await revocationList(root, [revokedLeaf, revokedMiddle])),
    }),
    await group('allowed common names', commonNames, { allowedCns: ['good', 'a+b'] }),
    await group('allowed hostnames', hostnames, {
      allowedHostnames: ['a.etcd.test', 'b.svc', '*.wild.test', 'fd00::1'],
    }),
  ];
}

/** The names of the setups on which `isAccepted` disagrees with the table. */
export async function disagreements(
  setups: readonly Setup[],
  role: 'client' | 'server',
  isAccepted: (setup: Setup) => Promise<boolean>,
): Promise<string[]> {
  const names: string[] = [];
  for (const setup of setups) {
    if ((await isAccepted(setup)) !== [role, 'both'].includes(setup.accepted)) names.push(setup.name);
  }
  return names;
}
