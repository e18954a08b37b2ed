import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import type { History } from '@quorate/storage';
import type { MemberStanding, Standing, SurvivorPosition } from '../../contracts/healing.ts';
import { silentLogger } from '../../contracts/logger.ts';
import { dataPaths, makeDataDirs } from '../../datadir/data-dir.ts';
import { readRecord, updateRecord } from '../../datadir/record.ts';
import { expectNotSuperseded } from '../../datadir/refusal.ts';
import { recordRecovery } from '../recover/survivor-position.ts';
import { checkOpened } from '../testing/fixtures.ts';

const [OLD, OWN, OTHER] = ['0', '1', '2'].map((digit) => digit.repeat(16)) as [string, string, string];
const at = (index: number) => ({ index, term: 2 });
const historyOf = (id: string): History =>
  id === OLD
    ? { kind: 'founded', origin: id, id, ancestors: [], beganMs: 1 }
    : { kind: 'recovered', origin: id, id, ancestors: [OLD], beganMs: 2 };
const positionOf = (historyId: string, index: number, hasStarted: boolean): SurvivorPosition => ({
  historyId,
  predecessor: OLD,
  last: at(index),
  lastWrite: at(index),
  hasStarted,
});
const running = (id: string, fields: Partial<MemberStanding>): Standing =>
  ({ kind: 'member', members: [], history: historyOf(id), ...fields }) as MemberStanding;

/** Starts a survivor that was recovered at index 10. @returns the reason that it remembers for not starting */
async function firstStart(
  t: TestContext,
  peer: Standing,
  paths = dataPaths(testDirectory(t), undefined),
): Promise<string | undefined> {
  const members = ['a', 'b'].map((name, n) => ({
    id: BigInt(n + 1),
    name,
    peerURLs: [name],
    clientURLs: [],
    isLearner: false,
  }));
  makeDataDirs(nodeDisk, paths);
  updateRecord(nodeDisk, paths, {
    history: { memberId: 1n, clusterId: 9n, history: historyOf(OWN), originIndex: 0 },
  });
  recordRecovery(nodeDisk, paths, members, positionOf(OWN, 10, false));
  const parts = {
    disk: nodeDisk,
    clock: systemClock,
    logger: silentLogger,
    paths,
    ask: async () => peer,
  };
  return checkOpened(parts, members.slice(0, 1), { initialAdvertisePeerUrls: ['a'] }).then(
    () => undefined,
    ({ reason }) => {
      assert.throws(() => expectNotSuperseded(nodeDisk, paths.memberDir), { reason });
      return reason;
    },
  );
}

test('one running member that has applied more refuses a recovery, without any majority', async (t) => {
  assert.equal(await firstStart(t, running(OLD, { committed: at(11) })), 'refused');
  assert.equal(await firstStart(t, running(OLD, { committed: at(10) })), undefined);
});

test('the writes that a refusal has named count as given up', async (t) => {
  const paths = dataPaths(testDirectory(t), undefined);
  await firstStart(t, running(OLD, { committed: at(11) }), paths);
  assert.deepEqual(readRecord(nodeDisk, paths).recoveryPoints, [
    { historyId: OWN, predecessor: OLD, last: at(11) },
  ]);
});

test('a survivor gives way to another recovered one only if that has all its writes', async (t) => {
  assert.equal(await firstStart(t, running(OTHER, { recovery: positionOf(OTHER, 10, true) })), 'sibling');
  assert.equal(await firstStart(t, running(OTHER, { recovery: positionOf(OTHER, 9, true) })), 'refused');
  assert.equal(await firstStart(t, running(OTHER, {})), 'refused');
  const starting: Standing = {
    kind: 'waiting',
    token: '',
    founds: undefined,
    recovery: positionOf(OTHER, 11, false),
  };
  assert.equal(await firstStart(t, starting), 'sibling');
});
