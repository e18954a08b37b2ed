// A cluster can have v2 keys or members without the v2 API, but not both.
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { V2Request } from '@quorate/proto';
import { EntryType, MessageType, newEntry, newMessage } from '@quorate/raft';
import { Wal } from '@quorate/storage';
import { permanent, V2Store } from '@quorate/v2store';
import type { MembershipResult, RaftOp } from '../../contracts/member-api.ts';
import type { PeerSoftware } from '../../contracts/transport.ts';
import { dataPaths } from '../../datadir/data-dir.ts';
import { decodeEntry } from '../../state/apply/entry-decode.ts';
import type { Member } from '../member.ts';
import { noPeers } from '../testing/bare-member.ts';
import { putOp, request, TestPlace, whenReady } from '../testing/fixtures.ts';
import { hasV2Data } from './v2-support.ts';

const keepAlive = setInterval(() => {}, 1000);
after(() => clearInterval(keepAlive));

const v2Op = (fields: Partial<V2Request>): RaftOp => ({
  kind: 'v2',
  request: V2Request.create(fields),
  raw: undefined,
  requester: undefined,
});
const write = (key: string): RaftOp => v2Op({ method: 'PUT', path: `/1/${key}`, val: 'x' });

function addLearner(member: Member): Promise<MembershipResult> {
  const change = { peerURLs: ['http://go:1'], isLearner: true };
  return request(member, { kind: 'memberAdd', request: change, raw: undefined, requester: undefined });
}

test('no v2 key request enters a log that a Go etcd without the v2 API reads', async () => {
  const place = new TestPlace();
  let without = true;
  const softwareOf = (id: bigint) =>
    id === member.memberId ? undefined : { version: '3.7.4', isOurs: !without };
  const member: Member = await place.start({
    strictReconfigCheck: false,
    createTransport: () => ({ ...noPeers, softwareOf }),
  });
  await whenReady(member);
  const added = await addLearner(member);
  const refused = new RegExp(
    `the v2 API is not available while member ${added.member?.id.toString(16)} runs Go etcd 3.7.4`,
  );
  await assert.rejects(request(member, write('a')), refused);
  await assert.rejects(request(member, v2Op({ method: 'QGET', path: '/1/a' })), refused);

  // Nor what a follower passes on that does not know that member yet.
  const passedOn = V2Request.encode(V2Request.create({ ID: 5n, method: 'PUT', path: '/1/b', val: 'x' }));
  const entries = [newEntry(EntryType.EntryNormal, passedOn)];
  member.receiver.step({ ...newMessage(MessageType.MsgProp, member.memberId), from: 77n, entries });
  await request(member, putOp('behind', 'it'));
  assert.equal(member.v2.isEmpty('/1'), true);

  // Where there are keys already, it is that member that cannot stay.
  without = false;
  await request(member, write('a'));
  without = true;
  await request(member, write('b'));
  assert.equal(member.v2.valueAt('/1/b'), 'x');
  await member.stop();
  place.remove();
});

test('a v2 request stays out of the log while the quorum needs a member that has never started', async (t) => {
  const place = new TestPlace();
  let software: PeerSoftware | undefined;
  const member = await place.start({
    strictReconfigCheck: false,
    electionTimeoutMs: 50_000,
    createTransport: () => ({ ...noPeers, softwareOf: () => software }),
  });
  t.after(async () => {
    await place.crash(member);
    place.remove();
  });
  await whenReady(member);
  const change = { peerURLs: ['http://go:1'], isLearner: false };
  await request(member, { kind: 'memberAdd', request: change, raw: undefined, requester: undefined });
  const waiting = request(member, write('a'));
  for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setImmediate(resolve));
  software = { version: '3.7.5', isOurs: false };
  await assert.rejects(waiting, /the v2 API is not available/);
});

test('v2 users and roles count as v2 data, but a disabled auth flag does not', () => {
  const found = ['/2/users/root', '/2/roles/guest', '/2/enabled'].map((path) => {
    const v2 = new V2Store();
    v2.set(path, false, 'false', permanent, 0);
    return hasV2Data(v2);
  });
  assert.deepEqual(found, [true, true, false]);
});

test('attributes and the cluster version are published in a form that every member reads', async () => {
  for (const [clusterVersionLimit, hasV2Form] of [
    ['3.4', true],
    ['3.7', false],
  ] as const) {
    const place = new TestPlace();
    const member = await place.start({ clusterVersionLimit });
    await whenReady(member);
    await member.stop();
    const { walDir } = dataPaths(place.directory, undefined);
    const start = { index: 0, term: 0 };
    const { wal, contents } = Wal.openAndRead(nodeDisk, walDir, start, { clock: systemClock });
    wal.close();
    const normal = contents.entries.filter(
      ({ type, data }) => type === EntryType.EntryNormal && data.length > 0,
    );
    assert.deepEqual(
      normal.map(({ data }) => decodeEntry(data, 0).v2 !== undefined),
      [hasV2Form, hasV2Form],
    );
    place.remove();
  }
});
