import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom, utf8Bytes, utf8Text } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { SpaceRequest } from '@quorate/proto';
import type { MemberApi } from '../../../contracts/member-api.ts';
import { HeldBack, type QueuedCaller } from '../../../member/admission/held-back.ts';
import { maxReportedRows, maxSpaceNameBytes, maxWorkingRows } from '../../dispatch/activity/limits.ts';
import { ActivityRecorder, type OpenWatcher, tableNames } from '../../dispatch/activity/recorder.ts';
import { activityStepItems } from '../limits.ts';
import { reportHeldBack } from './held-back.ts';
import { leaseOwnerOf, reportLeases } from './leases.ts';
import { reportQuotas } from './quotas.ts';
import { reportRequests } from './requests.ts';
import { reportSpace } from './space.ts';
import { reportWatchers } from './watchers.ts';

const peer = { remoteAddress: 'host', remotePort: 1 };
const callerNamed = (username: string) => ({ identity: { username }, peer }) as QueuedCaller;

function finish<Report>(work: Generator<void, Report>): { report: Report; pauses: number } {
  for (let pauses = 0; ; pauses++) {
    const next = work.next();
    if (next.done === true) return { report: next.value, pauses };
  }
}

test('watchers are grouped by prefix, and the groups that lag, buffer or hold most come first', () => {
  const watcher = (key: string, more: Partial<OpenWatcher> = {}): OpenWatcher => ({
    api: 'v3',
    caller: callerNamed('ann'),
    key: utf8Bytes(key),
    lag: 0,
    bufferedBytes: 0,
    ...more,
  });
  const all = [
    watcher('/single/1'),
    watcher('/same/1'),
    watcher('/same/1'),
    watcher('/full/1', { bufferedBytes: 9 }),
    watcher('/full/1', { rangeEnd: utf8Bytes('/full/5') }),
    watcher('/late/1', { lag: 3 }),
    watcher('/late/2', { lag: 5 }),
    watcher('/old/1', { api: 'v2', lag: 1 }),
  ];
  const run = (showsV2: boolean) => finish(reportWatchers([{ openWatchers: () => all }], { showsV2 }));
  const rowsOf = ({ report }: ReturnType<typeof run>) =>
    report.watchers!.map(({ source, count, lag, bufferedBytes }) =>
      [utf8Text(source!.key), utf8Text(source!.rangeEnd), count, lag, bufferedBytes].join(),
    );
  const expected = ['/late/,/late0,2,5,0', '/full/,/full0,2,0,9', '/same/1,,2,0,0', '/single/1,,1,0,0'];
  assert.deepEqual(rowsOf(run(false)), expected);
  assert.equal(rowsOf(run(true))[1], '/old/1,,1,1,0');
  for (let at = 0; at < maxWorkingRows; at++) all.push(watcher(`/${at}/`));
  const many = run(false);
  assert.deepEqual(rowsOf(many).slice(0, 4), expected);
  assert.deepEqual(
    [rowsOf(many).length, many.report.watcherCount, many.pauses],
    [maxReportedRows, all.length, maxWorkingRows / activityStepItems],
  );
});

test('leases are counted by their owner', () => {
  const owned = (name: string) => ({ owner: leaseOwnerOf(callerNamed(name)), keyCount: 3 });
  const { report } = finish(
    reportLeases([...['ann', 'ann', 'b b'].map(owned), { owner: undefined, keyCount: 1 }]),
  );
  assert.deepEqual(
    report.leases?.map(({ user, client, leases, keys, other }) => [
      utf8Text(user),
      client,
      leases,
      keys,
      other,
    ]),
    [
      ['ann', 'host', 2, 6, false],
      ['b b', 'host', 1, 3, false],
    ],
  );
  assert.equal(report.leaseCount, 4);
  const many = finish(reportLeases(Array.from({ length: activityStepItems }, (_, at) => owned(`${at}`))));
  assert.deepEqual([many.report.leases?.length, many.pauses], [maxReportedRows, 1]);
});

test('requests are reported table by table, and v2 names only to those who may see them', () => {
  const clock = new FakeClock();
  const recorder = new ActivityRecorder({ clock, random: seededRandom(1) });
  for (const [api, durationMs] of [
    ['v3', 2],
    ['v2', 5],
  ] as const) {
    const details = {
      api,
      method: api,
      caller: callerNamed(api),
      ranges: [],
      category: 'write',
      keysScanned: 0,
      error: '',
    } as const;
    recorder.request({
      startedMs: clock.nowMs() - durationMs,
      weight: 1,
      bytesIn: 1,
      bytesOut: 1,
      keysScanned: 0,
      isRanked: true,
      isUnary: true,
      describe: () => details,
    });
  }
  clock.skip(7);
  for (const showsV2 of [true, false]) {
    const { report, pauses } = finish(reportRequests(recorder, { showsV2 }));
    const names = (table: 'users' | 'methods') =>
      report[table]?.map(({ name, other }) => (other ? 'other' : utf8Text(name)));
    assert.deepEqual(
      [names('users'), names('methods'), pauses],
      [['v3', showsV2 ? 'v2' : 'other'], ['v3', 'v2'], tableNames.length],
    );
    assert.deepEqual(
      report.slowest?.map(({ source, durationUs, ageMs }) => [source?.v2, durationUs, ageMs]),
      [
        [true, 5000, 7],
        [false, 2000, 7],
      ].slice(showsV2 ? 0 : 1),
    );
  }
});

test('held-back connections are ranked by refusals, waiting requests and waiting time', () => {
  const heldBack = new HeldBack(new FakeClock());
  for (const [name, counts] of Object.entries({
    a: {},
    b: { waitedMs: 2 },
    c: { waiting: 2 },
    d: { refused: 1 },
  }))
    Object.assign(
      heldBack.entered('reads', { ...callerNamed(name), api: name === 'd' ? 'v2' : 'v3' }, 0),
      counts,
    );
  const rows = (showsV2: boolean) =>
    reportHeldBack(heldBack, { showsV2 }).heldBack?.map(
      ({ source, waitedUs }) => `${utf8Text(source!.user)} ${source?.v2} ${waitedUs}`,
    );
  assert.deepEqual(rows(true), ['d true 0', 'c false 0', 'b false 2000', 'a false 0']);
  assert.deepEqual(rows(false), rows(true)?.slice(1));
});

test('space is split into live data and history, and only the part of a name after the prefix is limited', () => {
  const name = `/d/${'x'.repeat(maxSpaceNameBytes)}`;
  const records = [true, false, false].map((isLive) => ({ key: utf8Bytes(name), sizeBytes: 10, isLive }));
  const { report } = finish(
    reportSpace({ storedRecords: () => [records] }, SpaceRequest.from({ prefix: '/d/', children: true })),
  );
  assert.deepEqual(
    report.map((row) => ({ ...row, name: utf8Text(row.name) })),
    [{ name, other: false, keys: 1, revisions: 3, liveBytes: 10, historyBytes: 20 }],
  );
});

test('a quota without a limit is reported as 0', () => {
  const state = {
    prefix: utf8Bytes('/'),
    used: { keys: 1, bytes: 2 },
    limit: { keys: 3, bytes: Number.POSITIVE_INFINITY },
    exceededWrites: 4,
  };
  const member = { prefixQuotas: { isEnforced: true, states: () => [state] } } as unknown as Pick<
    MemberApi,
    'prefixQuotas'
  >;
  assert.deepEqual(reportQuotas(member), [
    { prefix: state.prefix, keys: 1, bytes: 2, maxKeys: 3, maxBytes: 0, exceededWrites: 4, warnOnly: false },
  ]);
});
