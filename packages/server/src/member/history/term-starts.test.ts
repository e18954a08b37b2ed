import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { DiskError } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { Entry } from '@quorate/proto';
import { EntryType } from '@quorate/raft';
import { silentLogger } from '../../contracts/logger.ts';
import { type PeerReport, stoppedReport } from '../../contracts/peer-report.ts';
import { rejectionOf } from '../../datadir/evidence/history-rules.ts';
import { migrateRecord } from '../../datadir/record.ts';
import { testProcess } from '../../lifecycle/testing/fixtures.ts';
import { encodeReport, parseReport } from '../../peer/requests/report.ts';
import { MAX_TERM_STARTS } from '../limits.ts';
import { TermStarts } from './term-starts.ts';

/** Each entry is its term and a letter for its data. */
function memberWith(log: string, directory = '') {
  const terms = new TermStarts(nodeDisk, directory, silentLogger);
  const entries = log.split(' ').map((text, at) => ({
    index: at + 1,
    term: Number.parseInt(text, 10),
    type: EntryType.EntryNormal,
    data: Buffer.from(text.slice(1)),
  }));
  for (const entry of entries) terms.committed(entry);
  return { terms, committed: { index: entries.length, term: entries.at(-1)!.term } };
}

/** Whether a member that has compacted its whole log sees a fork. */
function seesFork(own: string, peer: string): boolean {
  const [ours, theirs] = [memberWith(own), memberWith(peer)];
  const reportOf = ({ terms, committed }: typeof ours): PeerReport =>
    parseReport(
      encodeReport({
        ...stoppedReport(1n, 9n, undefined),
        appliedIndex: committed.index,
        appliedTerm: committed.term,
        committed,
        terms: terms.latest,
      }),
    )!;
  const local = {
    termAt: (index: number) => ours.terms.termAt(index),
    termStarts: () => ours.terms.all,
    isVouchedFor: () => true,
  };
  return rejectionOf(reportOf(ours), reportOf(theirs), local) === 'forked';
}

function scratch(t: TestContext): string {
  const memberDir = testDirectory(t);
  migrateRecord(nodeDisk, { memberDir });
  return memberDir;
}

const MAJORITY = '1 1 2 2a 3 3b 3c 3d 4 5 5e 6 7 7f 8';

test('a fork shows without any entry, also in a term that both sides have reached', () => {
  for (const fork of ['2x', '3 3x', '2x 3 3x', '3 3b 4', '2x 2y 2z 2w 4'])
    assert.ok(seesFork(MAJORITY, `1 1 2 2a ${fork}`), fork);
});

test('no prefix of a log looks like a fork, from either side', () => {
  const entries = MAJORITY.split(' ');
  for (let length = 1; length <= entries.length; length++) {
    const prefix = entries.slice(0, length).join(' ');
    assert.deepEqual([seesFork(MAJORITY, prefix), seesFork(prefix, MAJORITY)], [false, false], prefix);
  }
});

test('the recorded starts count only if they are of this history, and reach the snapshot', async (t) => {
  const directory = scratch(t);
  await memberWith('1 1 2 2a 3 3b', directory).terms.save('own');
  const loaded = (historyId: string, index: number, term: number): number[] => {
    const terms = new TermStarts(nodeDisk, directory, silentLogger);
    terms.load(historyId, { index, term });
    return terms.all.map((start) => start.index);
  };
  assert.deepEqual(loaded('own', 9, 3), [1, 3, 5]);
  assert.deepEqual(loaded('own', 4, 2), [1, 3]);
  assert.deepEqual([loaded('own', 9, 4), loaded('other', 9, 3)], [[], []]);
});

test('a member that has received a snapshot takes the earlier starts from a peer that has got as far', (t) => {
  const late = new TermStarts(nodeDisk, scratch(t), silentLogger);
  late.load('own', { index: 7, term: 3 });
  const wanted = late.wantedBefore!;
  assert.deepEqual(memberWith('1 1 2 2a').terms.before(wanted), []);
  const earlier = memberWith(MAJORITY).terms.before(wanted);
  assert.deepEqual([late.learn(wanted, earlier), late.learn(wanted, earlier)], [true, false]);
  assert.deepEqual([late.termAt(4), late.termAt(8), late.wantedBefore], [2, undefined, undefined]);
});

test('each change is saved once, a failed save is repeated, and a log that is older than the file is reported', async (t) => {
  const { disk, paths, logger, logged } = testProcess(t);
  const terms = new TermStarts(disk, paths.memberDir, logger);
  const renames = t.mock.method(disk, 'rename');
  const failure = (): never => assert.fail(new DiskError('EIO', 'open', ''));
  const saves: number[] = [];
  for (const [index, term] of [
    [1, 1],
    [2, 1],
    [3, 2],
    [2, 1],
    [4, 2],
    [5, 2],
  ] as const) {
    terms.committed(Entry.create({ index, term }));
    if (index === 3) t.mock.method(disk, 'open', failure, { times: 1 });
    for (const historyId of [undefined, 'own']) await terms.save(historyId);
    saves.push(renames.mock.callCount());
  }
  assert.deepEqual(saves, [1, 1, 1, 2, 3, 3]);
  assert.deepEqual(
    [terms.termAt(3), terms.termAt(5), terms.before(6).length, terms.before(7).length],
    [2, 2, 2, 0],
  );
  for (const index of [2, 3]) terms.load('own', { index, term: 2 }, index);
  assert.deepEqual([terms.all.length, logged(/older than this file/)], [2, 1]);
  terms.load('other', { index: 3, term: 2 });
  assert.deepEqual([terms.all, terms.wantedBefore], [[], 4]);
  assert.deepEqual(
    [[], [{ index: 4, term: 2 }], [{ index: 1, term: 1 }]].map((earlier) => terms.learn(4, earlier)),
    [false, false, false],
  );
  terms.committed(Entry.create({ index: 4, term: 3 }));
  assert.equal(terms.learn(4, [{ index: 3, term: 2 }]), true);
  for (let index = 5; index < 5 + MAX_TERM_STARTS; index++)
    terms.committed(Entry.create({ index, term: index }));
  assert.deepEqual([terms.all.length, terms.wantedBefore], [MAX_TERM_STARTS, undefined]);
});
