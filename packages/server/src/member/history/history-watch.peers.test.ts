// What a member does with its peers' reports. The rules that judge a single report are tested in datadir/evidence.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes } from '@quorate/base';
import { combinations } from '@quorate/base/testing';
import { Entry } from '@quorate/proto';
import { EntryType, MessageType } from '@quorate/raft';
import { historyHash } from '@quorate/storage';
import type { PeerReport } from '../../contracts/peer-report.ts';
import { survivorHash } from '../../datadir/evidence/history-rules.ts';
import { fingerprintOf } from '../../datadir/evidence/log-position.ts';
import { readHistory, readRecord } from '../../datadir/record.ts';
import { packTermStarts } from '../../datadir/record-fields.ts';
import { historyOf, memberOf, peerUrlsOf } from '../../lifecycle/testing/fixtures.ts';
import {
  DUPLICATE_EXIT_MS,
  REJECTION_REPORT_INTERVAL_MS,
  REPORT_POLL_MS,
  REPORT_RETRY_MS,
} from '../limits.ts';
import { at, HISTORY, setUp } from './testing/watched-peers.ts';

const { MsgApp, MsgAppResp, MsgSnap, MsgVote } = MessageType;

test('a report shows what is committed, also before the replay has reached it', (t) => {
  const { watch, loop, tick, reportOf } = setUp(t);
  loop.appliedIndex = 1;
  tick(7);
  const { committed, last, lastRequest, terms, earlierTerms, uptimeMs, hasRunBefore } = watch.report();
  const fingerprint = fingerprintOf(Uint8Array.of(3));
  assert.deepEqual(
    [committed, last, lastRequest, uptimeMs, hasRunBefore],
    [at(4), at(5), { ...at(3), fingerprint }, 7, true],
  );
  assert.deepEqual(
    [terms, earlierTerms],
    [
      [
        { index: 1, term: 1 },
        { ...at(2), fingerprint },
      ],
      undefined,
    ],
  );
  assert.deepEqual(watch.report(reportOf(2n, { wantsTermsBefore: 2 })).earlierTerms, [{ index: 1, term: 1 }]);
  assert.deepEqual(
    [0, 1, 4, 5].map((index) => watch.committed.identityAt(index)?.index),
    [undefined, 1, 4, undefined],
  );
  loop.appliedIndex = 5;
  assert.equal(watch.report().lastRequest?.index, 5);
  const joiner = setUp(t, { hasRun: false, snapshotIndex: 2 }).watch.report();
  assert.deepEqual([joiner.started, joiner.hasRunBefore, joiner.lastRequest?.index], [[2n, 3n], false, 3]);
});

test('entries and votes wait for the first reports, but not for ever, and a snapshot needs a response', (t) => {
  for (const responds of [true, false]) {
    const { passes, tick, respond, delivered, link, admit } = setUp(t);
    tick(REPORT_POLL_MS - 1);
    assert.deepEqual(
      [MsgApp, MsgVote, MsgSnap, MsgAppResp].map((type) => passes(type)),
      [false, false, false, true],
    );
    if (responds) respond({}, {});
    else tick(1);
    assert.deepEqual(
      [delivered, passes(MsgApp), passes(MsgVote), passes(MsgSnap)],
      [[MsgApp, MsgVote], true, true, responds],
    );
    admit(2n, { instance: 'first' });
    link.isOurs = false;
    assert.ok(passes(MsgSnap));
  }
  const empty = setUp(t, { hasRun: false });
  empty.lifecycle.isReady = false;
  empty.tick(0);
  empty.admit(2n);
  assert.ok([MsgApp, MsgVote, MsgSnap].every((type) => empty.passes(type)));
});

test('a leader that has restarted is held back until that very process has responded', (t) => {
  const { poll, admit, link, passes, tick, respond, delivered, lifecycle } = setUp(t);
  lifecycle.isReady = false;
  poll({}, {});
  link.sinceMs = undefined;
  for (const instance of ['', 'first']) admit(2n, { instance });
  assert.deepEqual(tick(0), []);
  for (const instance of ['second', 'third']) admit(2n, { instance });
  assert.deepEqual(tick(0), [2n]);
  respond({ instance: 'second' });
  assert.deepEqual(
    [passes(MsgApp), passes(MsgSnap), passes(MsgApp, 3n), passes(MsgVote)],
    [false, false, true, true],
  );
  for (let count = 0; count < 100; count++) passes(MsgApp);
  respond({ instance: 'third' });
  assert.deepEqual([delivered.length, passes(MsgSnap), tick(0)], [64, true, []]);
});

test('each peer has one request at a time, and is asked early only when there is news', (t) => {
  const { watch, tick, respond, admit, lifecycle, digests } = setUp(t);
  const filled = t.mock.fn();
  watch.peerDiskFilled.add(filled);
  assert.deepEqual([tick(), tick(), digests.compare.mock.callCount()], [[2n, 3n], [2n, 3n], 2]);
  respond();
  tick(0);
  respond({});
  watch.leaderKnown();
  admit(2n);
  assert.deepEqual(tick(REPORT_POLL_MS / 2), []);
  watch.announce();
  watch.announce();
  assert.deepEqual(tick(0), [2n]);
  respond({});
  assert.deepEqual(tick(0), [2n]);
  respond({});
  for (const expected of [[2n], []]) {
    admit(2n, { isDiskFull: true });
    assert.deepEqual(tick(0), expected);
    respond({ isDiskFull: true });
  }
  assert.equal(filled.mock.callCount(), 1);
  admit(2n, { history: historyOf(2) });
  assert.deepEqual([tick(REPORT_RETRY_MS - 1), tick(1)], [[], [2n]]);
  lifecycle.isRunning = false;
  respond({ history: historyOf(2) });
  watch.announce();
  assert.deepEqual([tick(), watch.isForeign(2n)], [[], false]);
});

test('only a response makes a peer foreign, and silence does not undo that', (t) => {
  const { watch, poll, admit, passes, logged, tick } = setUp(t);
  const other = { history: historyOf(2) };
  const view = () => [watch.seemsForeign(2n), watch.isForeign(2n), !passes(MsgAppResp)];
  assert.deepEqual(view(), [false, false, false]);
  poll();
  assert.equal(admit(2n, { clusterId: 8n }), 'unrelated');
  assert.deepEqual(view(), [false, false, false]);
  assert.equal(admit(2n, other), 'unrelated');
  assert.deepEqual([view(), logged(/another history/)], [[true, false, false], 1]);
  for (const response of [other, { rejection: 'forked' as const }]) {
    poll({});
    assert.deepEqual(view(), [false, false, false]);
    poll(response);
    poll();
    assert.deepEqual(view(), [true, true, true]);
  }
  assert.equal(logged(/rejected a peer/), 1);
  tick(REJECTION_REPORT_INTERVAL_MS - 6 * REPORT_POLL_MS);
  admit(2n, other);
  assert.equal(logged(/rejected a peer/), 2);
});

test("only a peer of this history is compared with, and restricts this member's vote", (t) => {
  const ahead = { committed: at(9) };
  const { poll, node, compared } = setUp(t);
  for (const fields of [
    { clusterId: 8n },
    { memberId: 4n },
    { history: historyOf(2) },
    { rejection: 'stranger' as const },
  ]) {
    poll({ ...ahead, ...fields });
    assert.deepEqual([node.mayElect(at(5)), compared.size], [true, 0]);
  }
  for (const [response, mayElect, peers] of [
    [{ ...ahead, history: undefined }, true, 1],
    [ahead, false, 1],
    [undefined, false, 0],
    [{ clusterId: 8n }, false, 0],
    [{ history: historyOf(2) }, true, 0],
  ] as const) {
    poll(response);
    assert.deepEqual([node.mayElect(at(5)), compared.size], [mayElect, peers]);
  }
});

const COPY = { history: { ...historyOf(2, HISTORY), survivors: [survivorHash(peerUrlsOf(4))] } };

test('all that was known of a peer goes when it is removed, or connects as Go etcd', (t) => {
  for (const { response, isRemoved } of combinations({
    response: [{ committed: at(9) }, { history: historyOf(2) }, COPY],
    isRemoved: [false, true],
  })) {
    const { watch, poll, tick, node, compared, cluster, link } = setUp(t);
    poll(response, {});
    if (isRemoved) cluster.removeMember(2n, true);
    else link.isOurs = false;
    assert.deepEqual(tick(), isRemoved ? [3n] : []);
    assert.deepEqual(
      [
        node.mayElect(at(5)),
        compared.has(2n),
        watch.seemsForeign(2n),
        watch.reportOf(2n),
        watch.reportOf(3n),
      ],
      [true, false, false, undefined, undefined],
    );
  }
  const { link, tick, passes } = setUp(t);
  link.isOurs = false;
  assert.deepEqual([tick(0), passes(MsgVote)], [[], true]);
  link.sinceMs = undefined;
  assert.deepEqual(tick(0), [2n, 3n]);
});

test('a member on the wrong side stops, and remembers what only a person can lift', (t) => {
  const [fork, other] = [{ lastRequest: { ...at(3), fingerprint: 0 } }, { history: historyOf(2) }];
  const cases: [Partial<PeerReport>[], string, boolean][] = [
    [[{ history: historyOf(2, HISTORY) }], 'superseded', true],
    [[fork, { appliedIndex: 1, appliedTerm: 2 }], 'forked', true],
    [[other, other], 'outvoted', false],
  ];
  for (const [responses, reason, isRemembered] of cases) {
    const { poll, failures, record, logged } = setUp(t);
    poll(...responses.slice(1));
    assert.deepEqual(failures, []);
    poll(...responses);
    assert.deepEqual([failures, record().refusal !== undefined], [[reason], isRemembered]);
    assert.equal(logged(responses.length === 1 ? /give way.*\["2"\]/ : /give way.*\["2","3"\]/), 1);
  }
});

test('a request stops a founder only if it comes from an unknown member of an earlier history', (t) => {
  const { admit, cluster, failures } = setUp(t);
  cluster.removeMember(3n, true);
  for (const id of [2n, 3n]) admit(id, { history: historyOf(0) });
  admit(4n, { history: historyOf(2, HISTORY) });
  assert.deepEqual(failures, []);
  for (const id of [4n, 5n]) admit(id, { history: historyOf(0) });
  assert.deepEqual(failures, ['refounded']);
});

test('a stranger needs another peer to vouch for it, and nobody can be ahead of a sole leader', (t) => {
  const { admit, poll, cluster, node } = setUp(t);
  const started = [1n, 4n];
  for (const [response, rejection] of [
    [{}, 'stranger'],
    [{ started, history: historyOf(2) }, 'stranger'],
    [{ started }, undefined],
  ] as const) {
    poll(response);
    assert.equal(admit(4n, { history: undefined }), rejection);
  }
  node.isLeader = true;
  assert.equal(admit(2n, { appliedIndex: 6 }), undefined);
  for (const id of [2n, 3n]) cluster.removeMember(id, true);
  assert.deepEqual(
    [5, 6].map((appliedIndex) => admit(2n, { appliedIndex })),
    [undefined, 'forked'],
  );
  node.isLeader = false;
  assert.equal(admit(2n, { appliedIndex: 6 }), undefined);
});

test('a second process is a duplicate only while the first has stayed connected since its response', (t) => {
  const { admit, poll, link, clock, watch } = setUp(t);
  for (const response of [{ memberId: 4n }, { history: historyOf(2) }]) {
    poll(response);
    assert.equal(admit(2n, { instance: 'second' }), undefined);
  }
  poll({});
  poll({});
  assert.equal(admit(2n, { instance: '' }), undefined);
  for (const delayMs of [1, 0]) {
    link.sinceMs = clock.nowMs() + delayMs;
    assert.equal(admit(2n, { instance: 'second' }), delayMs === 0 ? 'duplicate' : undefined);
  }
  poll();
  assert.equal(watch.seemsForeign(2n), false);
});

test('a member exits if it is called a duplicate, or meets a recovered copy, for long and without a break', (t) => {
  for (const response of [{ rejection: 'duplicate' as const }, COPY]) {
    const { poll, failures, record, node, logged } = setUp(t);
    poll(response, {});
    poll({}, {});
    for (let ms = 0; ms < DUPLICATE_EXIT_MS; ms += REPORT_POLL_MS) poll(response, {});
    assert.deepEqual([failures, node.mayElect(at(5)), logged(/rejected/)], [[], response !== COPY, 0]);
    poll(response, {});
    assert.deepEqual([failures, record().refusal !== undefined], [['duplicate'], false]);
  }
});

test('a request from the original proves that a recovery at its URL is only a copy', (t) => {
  const { poll, admit, failures, node, passes, logged } = setUp(t);
  poll({ history: historyOf(3) });
  poll(COPY);
  admit(2n, { history: undefined });
  assert.equal(node.mayElect(at(5)), false);
  admit(2n);
  assert.equal(node.mayElect(at(5)), true);
  for (let ms = 0; ms <= DUPLICATE_EXIT_MS; ms += REPORT_POLL_MS) poll(COPY);
  assert.deepEqual(
    [failures, node.mayElect(at(5)), passes(MsgApp), logged(/runs on a copy/)],
    [[], true, true, 1],
  );
});

test('an ID and earlier terms are learned only under the same leader, once the log is known to continue', async (t) => {
  const earlierTerms = [{ index: 1, term: 1 }, at(2)];
  const { poll, pass, history, lifecycle, node, watch, tick, disk, paths } = setUp(t, {
    isNamed: false,
    snapshotIndex: 2,
  });
  const learned = async (fields: Partial<PeerReport>) => {
    poll({ history: HISTORY, earlierTerms, ...fields });
    await pass();
    return [readHistory(disk, paths.memberDir)?.history, history.terms.all];
  };
  for (const fields of [{ leaderId: 3n }, { term: 3 }, { memberId: 4n }, { rejection: 'forked' as const }])
    assert.deepEqual(await learned(fields), [undefined, []]);
  node.leader = 0n;
  assert.deepEqual(await learned({ leaderId: 0n }), [undefined, []]);
  node.leader = 2n;
  watch.leaderKnown();
  assert.deepEqual(tick(0), [2n, 3n]);
  lifecycle.isReady = false;
  assert.deepEqual(await learned({}), [undefined, []]);
  lifecycle.isReady = true;
  assert.deepEqual(await learned({ rejection: 'stranger' }), [HISTORY, []]);
  assert.deepEqual(await learned({ history: { ...HISTORY, beganMs: 5 } }), [HISTORY, earlierTerms]);
  assert.ok(readRecord(disk, paths).terms);

  const joiner = setUp(t, { isNamed: false, hasRun: false });
  joiner.lifecycle.isReady = false;
  joiner.poll({ history: HISTORY });
  await joiner.history.settled();
  await joiner.pass();
  assert.deepEqual(joiner.history.current, HISTORY);
});

test('a new member serves once it has stored the ID, or once no peer has supplied one', async (t) => {
  const publish = async (options: { hasRun: boolean }) => {
    const member = setUp(t, { isNamed: false, ...options });
    const servedWith: unknown[] = [];
    member.lifecycle.isReady = false;
    member.watch.published(() => servedWith.push(readHistory(member.disk, member.paths.memberDir)?.history));
    await member.pass();
    return { ...member, servedWith };
  };
  const joiner = await publish({ hasRun: false });
  joiner.respond({ history: HISTORY }, undefined);
  assert.deepEqual(joiner.servedWith, []);
  await joiner.history.settled();
  await joiner.pass();
  joiner.poll();
  assert.deepEqual(joiner.servedWith, [HISTORY]);

  const unanswered = await publish({ hasRun: false });
  assert.deepEqual(unanswered.servedWith, []);
  unanswered.respond({ history: undefined }, undefined);
  assert.deepEqual(unanswered.servedWith, [undefined]);

  // A member with earlier data can learn the ID only after it is ready.
  assert.deepEqual((await publish({ hasRun: true })).servedWith, [undefined]);
});

test('a new member of a Go cluster serves although a peer was removed before it could be asked', async (t) => {
  const { watch, lifecycle, link, cluster, pass } = setUp(t, { isNamed: false, hasRun: false });
  const serve = t.mock.fn();
  lifecycle.isReady = link.isOurs = false;
  watch.published(serve);
  cluster.removeMember(3n, true);
  await pass();
  assert.equal(serve.mock.callCount(), 1);
});

test('only a ready leader draws an ID, once, and only if every member has reported in its term that it has none', async (t) => {
  const { poll, tick, pass, history, node, lifecycle, logged } = setUp(t, { isNamed: false });
  const unnamed = (digit: number) => ({ history: { ...historyOf(digit), id: undefined } });
  const draws = (third: Partial<PeerReport> | undefined, isLeader = true): boolean => {
    node.isLeader = false;
    poll(unnamed(1), third);
    node.isLeader = isLeader;
    tick(0);
    return history.isDeriving;
  };
  for (const third of [
    undefined,
    { term: 1 },
    { memberId: 4n },
    { isDeriving: true },
    { rejection: 'forked' as const },
    { history: HISTORY, leaderId: 0n },
    unnamed(2),
  ])
    assert.equal(draws(third), false);
  assert.equal(draws({}, false), false);
  lifecycle.isReady = false;
  assert.equal(draws({}), false);
  lifecycle.isReady = true;
  assert.deepEqual([draws({}), draws({}), history.current], [true, true, undefined]);
  await pass();
  assert.deepEqual(
    [draws({}), history.current?.origin, logged(/recorded the cluster history/)],
    [false, HISTORY.origin, 1],
  );
});

test('a founder is fresh until it has more than its own entries, and the first request names its history', (t) => {
  const { history, disk, paths } = setUp(t, { isNamed: false });
  history.found(3);
  history.replaysFrom(4);
  assert.deepEqual([history.isDeriving, history.isFresh(3)], [false, false]);
  history.replaysFrom(3);
  assert.deepEqual([history.isFresh(3), history.isFresh(4)], [true, false]);
  const data = Uint8Array.of(1);
  for (const fields of [
    { index: 3 },
    { index: 4, data: emptyBytes },
    { index: 5, type: EntryType.EntryConfChange },
    { index: 6 },
    { index: 7 },
  ])
    history.applying(Entry.create({ term: 3, data, ...fields }));
  const id = historyHash(historyHash('founded', 9n), 6, 3, data);
  assert.deepEqual(
    [readHistory(disk, paths.memberDir)?.history.id, history.isDeriving, history.terms.termAt(7)],
    [id, false, 3],
  );
  history.doubt.raise(9);
  history.recover([memberOf(2), memberOf(1)]);
  const { history: recovered, originIndex } = readHistory(disk, paths.memberDir)!;
  assert.deepEqual(
    [recovered.ancestors, recovered.survivors, originIndex, history.doubt.index],
    [[id], [survivorHash(peerUrlsOf(1))], 0, undefined],
  );
  disk.rename = () => assert.fail('EIO');
  assert.throws(() => history.recover([]), /cannot record the cluster's history/);
  assert.deepEqual(history.current, recovered);
});

test('the doubt about a log ends when the member is ready and has committed what it had lost', async (t) => {
  const { history, tick, poll, lifecycle, node, record, cluster, logged } = setUp(t);
  lifecycle.isReady = false;
  history.doubt.raise(0);
  for (const third of [{}, undefined, undefined]) {
    poll({}, third);
    assert.equal(node.mayElect(at(5)), third !== undefined);
  }
  assert.equal(logged(/abstaining/), 1);
  history.doubt.raise(6);
  lifecycle.isReady = true;
  for (const id of [2n, 3n]) cluster.removeMember(id, true);
  node.log.committed = 5;
  tick();
  assert.deepEqual([history.doubt.index, node.mayElect(at(5))], [6, true]);
  node.log.committed = 6;
  tick();
  await history.settled();
  assert.equal(record().catchUp, undefined);
});

test('an error while a response is judged stops the member, instead of leaving the verdict out', (t) => {
  const { watch, poll, lifecycle } = setUp(t);
  watch.peerDiskFilled.add(() => assert.fail('broken'));
  poll({ isDiskFull: true });
  assert.equal(lifecycle.isRunning, false);
});

test('a joining member takes no reports from the memberships that precede its own addition', (t) => {
  for (const response of [{ history: HISTORY }, { rejection: 'forked' as const }]) {
    const joiner = setUp(t, { isNamed: false, hasRun: false, isAdded: false });
    const learn = t.mock.method(joiner.history, 'learn', async () => {});
    joiner.poll(response, response);
    assert.deepEqual([joiner.failures, learn.mock.callCount(), joiner.passes(MsgApp)], [[], 0, true]);
    joiner.cluster.addMember(memberOf(1, { clientURLs: [] }), true);
    assert.deepEqual(joiner.tick(1), [2n, 3n]);
  }
});

test("a response from a peer's former URL is discarded, and the peer is asked again", (t) => {
  for (const response of [{ history: HISTORY }, { rejection: 'forked' as const }]) {
    const { cluster, history, failures, tick, respond, passes } = setUp(t, { isNamed: false });
    const learn = t.mock.method(history, 'learn', async () => {});
    tick(1);
    for (const id of [2, 3])
      cluster.updateRaftAttributes(BigInt(id), { peerURLs: peerUrlsOf(id + 2), isLearner: false }, true);
    respond(response, response);
    assert.deepEqual([failures, learn.mock.callCount(), passes(MsgApp)], [[], 0, false]);
    respond({}, {});
    assert.ok(passes(MsgApp));
  }
});

test("earlier terms that first arrive together with the history's ID are saved", async (t) => {
  const { history, poll, disk } = setUp(t, { isNamed: false, hasRun: false, snapshotIndex: 2 });
  const [learn, save] = [t.mock.method(history, 'learn'), t.mock.method(history, 'saveTerms')];
  const earlierTerms = [{ index: 1, term: 1 }, at(2)];
  for (let n = 0; n < 2; n++) {
    poll({ history: HISTORY, earlierTerms });
    await Promise.all([...learn.mock.calls, ...save.mock.calls].map(({ result }) => result));
  }
  assert.equal(readRecord(disk, history.paths).terms?.starts, packTermStarts(earlierTerms));
});
