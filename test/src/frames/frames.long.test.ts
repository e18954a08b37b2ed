// Compares the HTTP/2 frames of Quorate's responses with those of Go etcd 3.7, on which hand-written clients depend.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePort } from '@quorate/base/testing';
import { CertificateAuthority } from '../harness/certificates.ts';
import { initialCluster, type MemberKind, TestMember } from '../harness/member.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { NEWER_GO_ETCD, needs } from '../harness/tools.ts';
import { startEtcd } from '../proxy/fixtures.ts';
import { CALLS, type CallName } from './calls.ts';
import { DIFFERENCES, LOST_BY_GO_PROXY } from './differences.ts';
import { record } from './record.ts';

const NAMES = Object.keys(CALLS) as CallName[];

interface Setup {
  readonly tls: boolean;
  readonly proxy: boolean;
}

async function recordAll(
  t: TestContext,
  kind: MemberKind,
  { tls, proxy }: Setup,
): Promise<Map<CallName, string>> {
  const directory = temporaryDirectory();
  const authority = new CertificateAuthority(directory.path, 'ca');
  const { cert, key } = authority.issue('server', {
    commonName: 'server',
    alternativeNames: ['IP:127.0.0.1'],
  });
  const tlsFlags = tls ? [`--cert-file=${cert}`, `--key-file=${key}`] : [];
  const member = await TestMember.create('m', kind, join(directory.path, 'data'));
  t.after(() => member.end('SIGKILL').then(directory.dispose));
  const flags = initialCluster([member]);
  if (tls && !proxy) {
    member.clientScheme = 'https';
    flags.push(...tlsFlags);
    // Otherwise Go's HTTP server frames the responses, and not grpc-go.
    if (kind !== 'ours') flags.push(`--listen-client-http-urls=https://127.0.0.1:${await freePort()}`);
  }
  member.start(flags);
  await member.child.prints(
    `serving client traffic ${member.clientScheme === 'https' ? 'securely' : 'insecurely; this is strongly discouraged!'}`,
  );
  const proxyArgs = [
    'grpc-proxy',
    'start',
    '--listen-addr=ADDRESS',
    `--endpoints=127.0.0.1:${member.clientPort}`,
    ...tlsFlags,
  ];
  const port = proxy ? (await startEtcd(t, 'started gRPC proxy', proxyArgs, kind)).port : member.clientPort;
  const listener = tls ? { port, ca: readFileSync(authority.cert) } : { port };
  const recordings = new Map<CallName, string>();
  for (const name of NAMES) recordings.set(name, await record(listener, CALLS[name]));
  return recordings;
}

for (const tls of [false, true]) {
  test(
    `the frames of a member and a proxy equal Go etcd's ${tls ? 'with' : 'without'} TLS`,
    needs(NEWER_GO_ETCD, 'openssl'),
    async (t) => {
      const both = (proxy: boolean): Promise<[Map<CallName, string>, Map<CallName, string>]> =>
        Promise.all([recordAll(t, 'ours', { tls, proxy }), recordAll(t, 'newer-go', { tls, proxy })]);
      const [member, goMember] = await both(false);
      const [proxy, goProxy] = await both(true);
      for (const name of NAMES) {
        const difference = DIFFERENCES.find(({ calls }) => calls.includes(name));
        const compare = (actual = '', expected = '', ignored: RegExp | string = ''): void =>
          assert.equal(actual.replace(ignored, ''), expected.replace(ignored, ''));
        await t.test(name, () =>
          compare(
            member.get(name),
            goMember.get(name),
            difference?.onlyThroughProxy ? undefined : difference?.ignored,
          ),
        );
        await t.test(`${name} through the proxy`, () =>
          compare(
            proxy.get(name),
            (LOST_BY_GO_PROXY.includes(name) ? goMember : goProxy).get(name),
            difference?.ignored,
          ),
        );
      }
    },
  );
}
