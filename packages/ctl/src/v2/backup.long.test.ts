import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { EtcdError, type Random, seededRandom, systemClock, utf8Text } from '@quorate/base';
import { commitSeed, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { type Entry, EntryType, V2Request } from '@quorate/proto';
import type { Member } from '@quorate/server/internal';
import { dataPaths } from '@quorate/server/internal';
import { Wal } from '@quorate/storage';
import { stderr } from '../cli/output.ts';
import { contentsOf, put, submit, withMember } from '../etcdutl/testing/single-member.ts';
import { runEtcdctlV2 } from './main.ts';

interface SavedNode {
  readonly Path: string;
  readonly ModifiedIndex: number;
  readonly Children: Readonly<Record<string, SavedNode>> | null;
}

/** The v2 keys, with their values, indexes and expiry times. */
const keysOf = ({ v2 }: Member): SavedNode => JSON.parse(utf8Text(v2.save())).Root.Children['1'];
const memberIdsOf = ({ v2 }: Member): bigint[] => v2.childNames('/0/members').map((id) => BigInt(`0x${id}`));
const descendants = ({ Children }: SavedNode): SavedNode[] =>
  Object.values(Children ?? {}).flatMap((child) => [child, ...descendants(child)]);

/** Writes that depend on the v2 index, between changes of the membership, which raise that index if they are accepted. */
async function drawStep(member: Member, random: Random): Promise<unknown> {
  const pick = <T>(choices: readonly T[]): T => choices[random.nextBelow(choices.length)] as T;
  const val = String(random.nextUint32());
  const v2 = (request: Partial<V2Request>) => submit(member, 'v2', V2Request.create({ val, ...request }));
  const { Path: path = '/1/a', ModifiedIndex: prevIndex = 1 } = pick(descendants(keysOf(member))) ?? {};
  const peerURLs = [`http://localhost:${1 + random.nextBelow(2000)}`];
  const learner = memberIdsOf(member).find((id) => id !== member.memberId);
  return pick([
    () => v2({ method: 'POST', path: pick(['/1/jobs', '/1/a/jobs']) }),
    () => v2({ method: 'PUT', path: pick(['/1/b', '/1/a/c']), expiration: pick([0n, 2n ** 62n]) }),
    () => v2({ method: 'PUT', path, prevIndex }),
    () => v2({ method: 'DELETE', path, prevIndex: pick([0, prevIndex]) }),
    () => put(member, pick(['a', 'b']), val),
    () => submit(member, 'memberAdd', { peerURLs, isLearner: true }),
    () => submit(member, pick(['memberRemove', 'memberUpdate']), { id: learner ?? 1n, peerURLs }),
  ])().catch((refusal: unknown) => assert.ok(refusal instanceof EtcdError));
}

const backup = async (dataDir: string, copy: string, ...flags: string[]): Promise<void> =>
  assert.equal(await runEtcdctlV2(['backup', '--data-dir', dataDir, '--backup-dir', copy, ...flags]), 0);

const stateOf = async (member: Member) => ({ v2: keysOf(member), v3: (await contentsOf(member)).keys });

test('the copy equals the member, whatever its history', async (t) => {
  t.mock.method(stderr, 'write', () => {});
  const root = testDirectory(t);
  for (let round = 0; round < 6; round++) {
    const seed = commitSeed() + round;
    const random = seededRandom(seed);
    const at = (name: string): string => join(root, `${round}-${name}`);
    const write = async (member: Member) => {
      for (let step = 0; step < 40; step++) await drawStep(member, random);
      return stateOf(member);
    };
    const snapshotCount = round % 2 === 0 ? 100_000 : 5 + random.nextBelow(30);
    await withMember(at('member'), write, { snapshotCount });
    // As after a crash, the store of every third member lags behind its log.
    const store = (name: string): string => dataPaths(at(name), undefined).backendDir;
    cpSync(store('member'), store('earlier'), { recursive: true });
    const expected = await withMember(at('member'), write);
    if (round % 3 === 0) cpSync(store('earlier'), store('member'), { recursive: true });

    for (const flags of [[], ['--with-v3']]) {
      const copy = at(`copy${flags}`);
      await backup(at('member'), copy, ...flags);
      for (const forceNewCluster of [true, false]) {
        const { members, ...actual } = await withMember(
          copy,
          async (member) => ({ ...(await stateOf(member)), members: memberIdsOf(member).length }),
          { forceNewCluster },
        );
        const v3 = flags.length > 0 ? expected.v3 : new Map();
        assert.deepEqual({ seed, members, ...actual }, { seed, members: 1, v2: expected.v2, v3 });
      }
    }
  }
});

test('the copy has the writes after the commit index, which a member saves later than it acknowledges them', async (t) => {
  t.mock.method(stderr, 'write', () => {});
  const root = testDirectory(t);
  const [dataDir, copy] = [join(root, 'member'), join(root, 'copy')];
  await withMember(dataDir, (member) =>
    submit(member, 'memberAdd', { peerURLs: ['http://localhost:1'], isLearner: false }),
  );
  const { walDir } = dataPaths(dataDir, undefined);
  const { wal, contents } = Wal.openAndRead(nodeDisk, walDir, { index: 0, term: 0 }, { clock: systemClock });
  const { index, term } = contents.entries.at(-1) as Entry;
  const data = V2Request.encode(V2Request.create({ ID: 1n, method: 'PUT', path: '/1/last', val: 'kept' }));
  wal.save(contents.hardState, [{ type: EntryType.EntryNormal, term, index: index + 1, data }]);
  wal.close();
  await backup(dataDir, copy);
  assert.equal(await withMember(copy, ({ v2 }) => v2.valueAt('/1/last'), { forceNewCluster: true }), 'kept');
});

test('a backup does not touch an earlier one', async (t) => {
  const { mock } = t.mock.method(stderr, 'write', () => {});
  const root = testDirectory(t);
  const [dataDir, copy] = [join(root, 'member'), join(root, 'copy')];
  await withMember(dataDir, (member) => put(member, 'a', '1'));
  await backup(dataDir, copy, '--with-v3');
  const { keys } = await withMember(dataDir, contentsOf);
  await withMember(dataDir, (member) => put(member, 'a', '2'));
  for (const flags of [[], ['--backup-wal-dir', join(root, 'wal')]]) {
    assert.equal(await runEtcdctlV2(['backup', '--data-dir', dataDir, '--backup-dir', copy, ...flags]), 1);
    assert.match(String(mock.calls.at(-1)?.arguments[0]), /choose a new directory/);
  }
  assert.deepEqual((await withMember(copy, contentsOf, { forceNewCluster: true })).keys, keys);
});
