// What a whole server serves, where, and from when on.
import assert from 'node:assert/strict';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { API_LEVEL, hex64 } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { RaftMessage } from '@quorate/proto';
import { MessageType } from '@quorate/raft';
import { V2Store } from '@quorate/v2store';
import type { LogFields } from '../contracts/logger.ts';
import { testKeyPair } from '../lifecycle/tls/testing/key-pair.ts';
import { type Logger, silentLogger } from '../logging/logger.ts';
import type { Member } from '../member/member.ts';
import { TICKET_HEADER } from '../peer/snapshot-transfer/confirmation.ts';
import { SnapshotServer } from '../peer/snapshot-transfer/download.ts';
import { startServer } from './server.ts';
import { testConfig } from './testing/fixtures.ts';

const onFatal = (error: Error): void => {
  throw error;
};

test('peers that are refused are found in the log', async (t) => {
  const { config, ports } = await testConfig(t, ({ peer }) => {
    const url = `https://127.0.0.1:${peer}`;
    const urls = [
      '--listen-peer-urls',
      url,
      '--initial-advertise-peer-urls',
      url,
      '--initial-cluster',
      `m=${url}`,
    ];
    return [...urls, '--peer-auto-tls'];
  });
  const refusals: (LogFields | undefined)[] = [];
  const logger: Logger = {
    ...silentLogger,
    warn: (message, fields) => {
      if (message === 'rejected connection on peer endpoint') refusals.push(fields);
    },
    named: () => logger,
  };
  const server = await startServer(config, logger, onFatal);
  // No TLS where TLS is expected.
  const refused = assert.rejects(fetch(`http://127.0.0.1:${ports.peer}/version`));
  await refused.finally(() => server.stop());
  assert.equal(refusals[0]?.['remote-addr'], '127.0.0.1');
});

test('a member that fails before it is ready ends the start, and leaves nothing behind', async (t) => {
  // The other member agrees to found the cluster, and then says that this one has been removed.
  const other = createServer(async ({ url }, response) => {
    if (url !== '/self-heal') return void response.writeHead(410).end('removed member');
    const standing = (await (await fetch(`http://127.0.0.1:${ports.peer}${url}`)).json()) as object;
    response.end(JSON.stringify({ ...standing, token: 'other' }));
  });
  t.after(() => other.close());
  await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
  const { port } = other.address() as AddressInfo;
  const { config, ports } = await testConfig(t, ({ peer }) => [
    '--initial-cluster',
    `m=http://127.0.0.1:${peer},other=http://127.0.0.1:${port}`,
  ]);
  const failures: string[] = [];
  await assert.rejects(
    startServer(config, silentLogger, (error) => failures.push(error.message)),
    { name: 'FatalError', message: /permanently removed/ },
  );
  assert.equal(failures.length, 1);
  await assert.rejects(fetch(`http://127.0.0.1:${ports.peer}/version`));
});

test('names and URLs that do not fit the initial cluster are refused, and nothing is left behind', async (t) => {
  const { config } = await testConfig(t);
  const start = (flags: object) => startServer({ ...config, ...flags }, silentLogger, assert.ifError);
  await assert.rejects(start({ name: 'other' }), /couldn't find local name "other"/);
  await assert.rejects(start({ initialAdvertisePeerUrls: ['http://localhost:1'] }), /--initial-cluster has /);
  assert.ok(!existsSync(config.dataDir));
  await assert.rejects(start({ initialClusterState: 'existing' }), /cannot fetch cluster info/);
});

test('a client port that is taken ends the start before anything is written', async (t) => {
  const { config, ports } = await testConfig(t);
  const other = createServer();
  t.after(() => other.close());
  await new Promise<void>((resolve) => other.listen(ports.client, '127.0.0.1', resolve));
  await assert.rejects(startServer(config, silentLogger, onFatal), {
    name: 'FatalError',
    message: `listen tcp 127.0.0.1:${ports.client}: bind: address already in use`,
  });
  assert.ok(!existsSync(config.dataDir));
  await new Promise((resolve) => other.close(resolve));
  const server = await startServer(config, silentLogger, onFatal);
  await server.stop();
});

test('the store goes only to a confirmed member, and a snapshot that raft has no use for leaves none behind', async (t) => {
  const { config, ports } = await testConfig(t);
  const server = await startServer(config, silentLogger, onFatal);
  t.after(() => server.stop());
  const { memberId, clusterId } = server.member;
  const url = `http://127.0.0.1:${ports.peer}/raft/snapshot`;
  const headers = {
    'X-Server-From': hex64(memberId),
    'X-Server-Version': API_LEVEL,
    'X-Etcd-Cluster-ID': hex64(clusterId),
  };
  const directory = join(config.dataDir, 'member', 'snap');
  const before = readdirSync(directory);
  for (const ticket of [{}, { [TICKET_HEADER]: 'guessed' }])
    assert.equal((await fetch(url, { headers: { ...headers, ...ticket } })).status, 403);
  t.mock.method(SnapshotServer.prototype, 'isConfirmed', async () => true);
  // Its own state, which is old when it comes back.
  const state = await (await fetch(url, { headers })).arrayBuffer();
  const answer = await fetch(url, { method: 'POST', headers, body: state });
  assert.equal(answer.status, 204);
  assert.deepEqual(readdirSync(directory), before);
});

test('a server whose member has ended to begin anew says so until the next one is there', async (t) => {
  const certificates = testDirectory();
  await testKeyPair(certificates, ['localhost']);
  const files = ['--cert-file', join(certificates, 'cert.pem'), '--key-file', join(certificates, 'key.pem')];
  const { config } = await testConfig(t, () => files);
  let fail: (error: Error) => void = () => {};
  const failed = new Promise<Error>((resolve) => {
    fail = resolve;
  });
  const server = await startServer(config, silentLogger, fail);
  assert.equal(server.isBetweenMembers, false);
  // Certificates that cannot be read any more do not keep it from that.
  rmSync(certificates, { recursive: true });
  const member = server.member as Member;
  const confState = {
    voters: [member.memberId],
    learners: [],
    votersOutgoing: [],
    learnersNext: [],
    autoLeave: false,
  };
  // A leader's snapshot, without the store that belongs to it: the next member cannot start.
  const snapshot = { data: new V2Store().save(), metadata: { index: 100, term: 9, confState } };
  const to = member.memberId;
  member.receiver.step(RaftMessage.create({ type: MessageType.MsgSnap, from: 1n, to, term: 9, snapshot }));
  assert.match((await failed).message, /but the WAL continues from the snapshot at index 100/);
  assert.equal(server.isBetweenMembers, true);
});

test('a start that waits for a quorum can be given up, and leaves the ports and the data to the next one', async (t) => {
  const { config } = await testConfig(t, ({ peer }) => [
    ...['--initial-cluster', `m=http://127.0.0.1:${peer},other=http://127.0.0.1:1`],
  ]);
  for (let start = 0; start < 2; start++) {
    const abort = new AbortController();
    const started = startServer(config, silentLogger, onFatal, abort.signal);
    setTimeout(() => abort.abort(new Error('enough')), 200);
    await assert.rejects(started, /enough/);
  }
});
