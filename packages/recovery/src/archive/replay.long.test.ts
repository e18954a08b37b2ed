// What undo, restore and verify read from tiny archives. From index 3 on, an entry's revision is its index less one.

import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type KeyEvent, type KeyHistory, UNBOUNDED } from '@quorate/admin';
import { errors } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { GrpcError } from '@quorate/client';
import { ArchiveError, dataPaths, type Target } from '@quorate/server/internal';
import { lineageKey, mainOf, parseLineage, StoreView } from '@quorate/storage';
import type { RestoreOptions } from '../restore/restore-snapshot.ts';
import { openSnapshot } from '../restore/restore-source.ts';
import { findRestoreTarget } from '../restore/restore-target.ts';
import { archiveOf, type SpanPlan } from '../testing/fake-archive.ts';
import { grant, HISTORY, logOf, memberOf, observerOf, put, remove } from '../testing/member-files.ts';
import { ArchiveHistory } from './archive-history.ts';
import { BUMP_STEP } from './bump.ts';
import { replayArchive } from './replay-archive.ts';
import { verifySpans } from './verify-spans.ts';
import { Workspace } from './workspace.ts';

const LOG = logOf(
  grant(1n),
  put('a'),
  put('b', 'leased', 1n),
  put('a', 'again'),
  remove('b'),
  put('c'),
  put('d'),
  put('e'),
);
const WHOLE = { log: LOG, bases: [2] };
const upTo = (last: number, ...bases: number[]): SpanPlan => ({ log: LOG.slice(0, last), bases });
const RESTORED = {
  log: logOf(grant(1n), put('x'), put('y')),
  bases: [2],
  history: '2'.repeat(16),
  startMs: 20_000,
};
const ALL = { start: '\0', end: UNBOUNDED };
const failing = (code: 'DAMAGED' | 'UNAVAILABLE'): SpanPlan => ({
  ...upTo(6, 2),
  failure: { index: 5, error: new ArchiveError(code, 'unreadable') },
});

/** The running cluster is at revision 10, and has the revisions from `liveFrom` on. */
async function historyOf(t: TestContext, plans: SpanPlan[], { liveFrom = 9, isSelected = false } = {}) {
  const workspace = new Workspace(testDirectory(), observerOf());
  t.after(() => workspace.remove());
  const live: KeyHistory = {
    page: async (_range, revision) =>
      revision > 0 && revision < liveFrom
        ? Promise.reject(new GrpcError(errors.compacted.code, errors.compacted.message))
        : { keys: [], more: false, currentRevision: 10 },
    async events(_range, first, last, report) {
      for (let revision = Math.max(first, liveFrom); revision <= last; revision++)
        report({ key: 'live', revision, kind: 'create', isLeased: false });
      return Math.max(first, liveFrom);
    },
  };
  const archive = await archiveOf(t, ...plans);
  return new ArchiveHistory(
    { ...archive, spans: archive.spans.slice(0, isSelected ? 1 : undefined) },
    workspace,
    live,
    { isSelected },
  );
}

test('a page comes from the archive if that holds its revision, and otherwise from the cluster', async (t) => {
  const history = await historyOf(t, [upTo(6, 2)]);
  const b = { key: 'b', value: 'leased', modRevision: 3, isLeased: true };
  assert.deepEqual((await history.page(ALL, 4, 9)).keys, [
    { key: 'a', value: 'again', modRevision: 4, isLeased: false },
    b,
  ]);
  assert.deepEqual(
    (await history.page({ start: 'a', end: 'b' }, 3, 9)).keys.map(({ value }) => value),
    ['value of a'],
  );
  assert.equal((await history.page(ALL, 9, 9)).currentRevision, 10);
  await assert.rejects(history.page(ALL, 7, 9), /revision 7 is not in the archive/);
  assert.equal(history.spanFor(3), undefined);
  const selected = await historyOf(t, [{ ...upTo(6, 2), undated: [6] }], { isSelected: true });
  assert.equal((await selected.page(ALL, 0, 9)).currentRevision, 10);
  await assert.rejects(selected.page(ALL, 9, 9), /the nearest is revision 5/);
  assert.equal(selected.spanFor(3), '1');
});

test('a time selects its history, and says how far the undated entries after it reach', async (t) => {
  const history = await historyOf(t, [{ ...WHOLE, undated: [5, 6] }, RESTORED]);
  await assert.rejects(history.page(ALL, 3, 9), /ambiguous/);
  for (const [wallMs, ...expected] of [
    [3500, 2, 2, false, '1', 'a'],
    [4500, 3, 6, false, '1', 'a'],
    [30_000, 3, 3, true, '2', 'x'],
  ] as const) {
    const { revision, undatedUntil, endsEarly } = await history.markAt(wallMs);
    assert.deepEqual(
      [
        revision,
        undatedUntil,
        endsEarly,
        history.spanFor(revision),
        (await history.page(ALL, revision, 1)).keys[0]?.key,
      ],
      expected,
    );
  }
});

test('events are reported once each, up to the first gap', async (t) => {
  const eventsOf = async (plans: SpanPlan[], first: number, range = ALL): Promise<KeyEvent[]> => {
    const events: KeyEvent[] = [];
    await (await historyOf(t, plans, { liveFrom: 8 })).events(range, first, 9, (event) => events.push(event));
    return events;
  };
  const cases: [SpanPlan[], number, string][] = [
    [[upTo(6, 2), upTo(7, 5), upTo(9, 7)], 2, '2,3,4,5,6,7,8,9'],
    [[upTo(5, 2), upTo(9, 7)], 3, '3,4'],
    [[upTo(5, 3)], 2, '8,9'],
    [[WHOLE, RESTORED], 7, '7,8'],
  ];
  for (const [plans, first, expected] of cases)
    assert.equal(String((await eventsOf(plans, first)).map(({ revision }) => revision)), expected);
  const described = async (start: string) =>
    (await eventsOf([upTo(7, 2)], 2, { start, end: 'c' })).map(
      ({ kind, key, isLeased }) => `${kind} ${key}${isLeased ? ', leased' : ''}`,
    );
  assert.deepEqual(await described('a'), ['create a', 'create b, leased', 'overwrite a', 'delete b, leased']);
  assert.equal((await described('b')).length, 2);
});

test('a search goes on after gaps and damage, and says which revisions it has read', async (t) => {
  const search = async (plans: SpanPlan[], options = {}): Promise<string> => {
    const parts: (() => string)[] = [];
    await (await historyOf(t, plans, options)).search(ALL, {
      skip: () => parts.push(() => 'skipped'),
      begin(searched) {
        const revisions: number[] = [];
        parts.push(() => `${searched.first}-${searched.last}: ${revisions}`);
        return ({ revision }) => revisions.push(revision);
      },
    });
    return parts.map((part) => part()).join('; ');
  };
  assert.equal(await search([upTo(4, 2), upTo(9, 7)], { liveFrom: 2 }), '2-3: 2,3; 7-10: 7,8,9,10');
  assert.equal(
    await search([failing('DAMAGED'), RESTORED], { liveFrom: 10 }),
    '2-3: 2,3; skipped; 2-3: 2,3; 10-10: 10',
  );
  assert.equal(await search([upTo(4, 2)], { liveFrom: 11 }), '2-3: 2,3');
  assert.equal(await search([upTo(4, 2), RESTORED], { isSelected: true }), '2-3: 2,3');
  await assert.rejects(search([failing('UNAVAILABLE')]), /unreadable/);
});

test('a verification compares each base with the replay that leads to it', async (t) => {
  const lines: string[] = [];
  const verify = async (plan: SpanPlan) =>
    String(await verifySpans(await archiveOf(t, plan), observerOf(lines)));
  assert.equal(await verify(upTo(9, 2, 4)), '');
  assert.deepEqual(
    lines.map((line) => String(line.match(/index \d/g))),
    ['index 2,index 4', 'index 4,index 9'],
  );
  assert.match(
    await verify({ ...upTo(9, 2, 4), forked: RESTORED.log }),
    /^base at 4 has revision 3 .* but the log leads to/,
  );
  assert.match(await verify(failing('DAMAGED')), /^unreadable/);
  assert.match(await verify(upTo(4)), /manifest is missing/);
  await assert.rejects(verify(failing('UNAVAILABLE')), /unreadable/);
});

test('a restore says what it has chosen, and raises the revision above all that the archive shows', async (t) => {
  const archive = await archiveOf(t, { ...WHOLE, undated: [5, 9] }, RESTORED);
  async function restore(target: Target, bump: number | undefined, members: number[] = []): Promise<string> {
    const lines: string[] = [];
    const observer = observerOf(lines);
    const path = join(testDirectory(t), 'result');
    const cluster = {
      local: memberOf(members[0] ?? 1),
      clusterId: 9n,
      members: members.map((id) => memberOf(id)),
    };
    const into =
      members.length === 0
        ? path
        : ({ cluster, target: findRestoreTarget(path, ''), observer } as unknown as RestoreOptions);
    await replayArchive(archive, { target, bump, into, observer });
    assert.deepEqual(readdirSync(dirname(path)), ['result']);
    const result =
      members.length === 0 ? openSnapshot(path) : new StoreView(dataPaths(path, undefined).backendDir);
    if (result instanceof StoreView) result.pin();
    lines.push(`at ${Array.from(result.entries('key'), ([key]) => mainOf(key))}`);
    await result.close();
    return lines.join('\n');
  }
  const [newest, fifth] = [{ kind: 'newest' }, { kind: 'revision', revision: 5 }] as const;
  assert.match(
    await restore(newest, undefined, [1]),
    /^Restoring revision 3 .* span 2\n.* earlier histories:\n +--span 1 .*\nat 2,3,1000000003$/,
  );
  assert.match(await restore(fifth, 2), /span 1\nv2 keys.*\n.* pass a larger --bump-revision\nat 2,3,4,5,7$/);
  assert.match(await restore(fifth, 1, [1, 2]), /--bump-revision on every host/);
  assert.match(await restore({ kind: 'time', wallMs: 3500 }, 6, [1, 2]), /the state at \S+\nat 2,8$/);
  assert.match(await restore({ kind: 'time', wallMs: 4500 }, 0), /\nWarning: .* after a restart.*\nat 2,3$/);
  assert.match(
    await restore({ kind: 'time', wallMs: 30_000 }, 0),
    /span 2\nWarning: the archive has not reached.*\nat 2,3$/,
  );
  await assert.rejects(restore({ kind: 'revision', revision: 9 }, 0), /the nearest is revision 8/);
  await assert.rejects(restore(newest, 0, [1, 2]), /this member has never started/);
  assert.match(await restore(newest, undefined, [2, 1]), /1000000003$/);
  Object.assign(archive.spans[0]!.end, { revision: BUMP_STEP });
  await assert.rejects(restore(newest, undefined, [2, 1]), /every member needs the same bump/);
  assert.match(await restore(newest, undefined), /Using --bump-revision 2000000000.*\nat 2,3,2000000003$/);
});

test('a restore hands on the ancestors of its source, also those that only an earlier span names', async (t) => {
  const third = { ...RESTORED, history: '3'.repeat(16), startMs: 40_000 };
  const archive = await archiveOf(t, WHOLE, RESTORED, third);
  Object.assign(archive.spans[2]!.head, { ancestors: [RESTORED.history] });
  const into = join(testDirectory(t), 'result');
  const selected = { ...archive, spans: archive.spans.slice(2) };
  await replayArchive(selected, { target: { kind: 'newest' }, bump: 0, into, observer: observerOf() });
  const snapshot = openSnapshot(into);
  t.after(() => snapshot.close());
  assert.deepEqual(parseLineage(snapshot.get('meta', lineageKey)), [
    third.history,
    RESTORED.history,
    HISTORY.id,
  ]);
});
