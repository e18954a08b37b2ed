// A cluster of real processes that run --self-heal, with mutual TLS if asked for.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { TestContext } from 'node:test';
import { services } from '@quorate/proto';
import { CHEAP_BCRYPT, Session } from '../auth/session.ts';
import { CertificateAuthority } from '../harness/certificates.ts';
import { eventually, type MemberKind, TestCluster, type TestMember } from '../harness/cluster.ts';
import { freePort, temporaryDirectory } from '../harness/process.ts';

export const READY = 'ready to serve client requests';
export const JOINED = 'joined the cluster as a voting member';

export async function logs(member: TestMember, expected: string): Promise<void> {
  await eventually(`${member.name} to log "${expected}"`, 90_000, async () => {
    assert.ok(member.log.includes(expected), member.log.slice(-2500));
    return true;
  });
}

/** Members with one command line each, whose --initial-cluster is the first three. */
export async function setUp(t: TestContext, kinds: MemberKind[], { mutualTls = false } = {}) {
  const [cluster, directory] = [new TestCluster(CHEAP_BCRYPT, ['--self-heal']), temporaryDirectory()];
  t.after(() => cluster.dispose().then(directory.dispose));
  const authority = new CertificateAuthority(directory.path, 'ca');
  const pair = authority.issue('member', { commonName: 'member', alternativeNames: ['IP:127.0.0.1'] });
  const files = [
    `cert-file=${pair.cert}`,
    `key-file=${pair.key}`,
    `trusted-ca-file=${authority.cert}`,
    'client-cert-auth',
  ];
  const flags = new Map<TestMember, string[]>();
  const endpoints: string[] = [];
  for (const kind of kinds) {
    const member = await cluster.make(kind);
    flags.set(member, []);
    if (!mutualTls) continue;
    member.peerScheme = 'https';
    const secure = `https://127.0.0.1:${await freePort()}`;
    endpoints.push(secure);
    // The plain port is for the test's own requests. Members know only the secure one.
    flags.set(member, [
      ...files.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]),
      `--listen-client-urls=${member.clientURL},${secure}`,
      `--advertise-client-urls=${secure}`,
    ]);
  }
  const start = (member: TestMember, ...more: string[]): void => {
    member.log = '';
    cluster.startMember(member, 'new', cluster.members.slice(0, 3), [...flags.get(member)!, ...more]);
  };
  const wipe = async (member: TestMember): Promise<void> => {
    await member.end('SIGKILL');
    cluster.wipe(member);
  };
  const asRoot = async <T>(member: TestMember, work: (root: Session) => Promise<T>): Promise<T> => {
    const session = Session.connect(member);
    return eventually('a login', 30_000, () => session.login('root'))
      .then(work)
      .finally(() => session.close());
  };
  const roster = (member: TestMember) =>
    asRoot(
      member,
      async (root) => (await root.call(services.Cluster.MemberList, { linearizable: true })).members,
    );
  const voters = async (member: TestMember): Promise<string> =>
    String((await roster(member)).map(({ name, isLearner }) => (isLearner ? 'learner' : name)).sort());
  const tls = {
    ca: readFileSync(authority.cert),
    cert: readFileSync(pair.cert),
    key: readFileSync(pair.key),
  };
  return { cluster, directory, endpoints, tls, start, wipe, asRoot, roster, voters };
}

export async function enableAuth(member: TestMember): Promise<void> {
  const session = Session.connect(member);
  await session.enableAuth().finally(() => session.close());
}
