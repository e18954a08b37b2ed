import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type PeerReport, stoppedReport } from '../../contracts/peer-report.ts';
import { REPORT_POLL_MS } from '../limits.ts';
import type { ApplyLoop } from '../log/apply-loop.ts';
import type { MemberContext } from '../member-parts.ts';
import { HistoryWatch } from './history-watch.ts';

const peerAs = (instance: string): PeerReport => ({ ...stoppedReport(2n, 9n, undefined), instance });

/** Member 1, which polls member 2. That one has published itself. */
function setUp() {
  const members = [1n, 2n].map((id) => ({ id, clientURLs: id === 2n ? ['url'] : [] }));
  const warnings: string[] = [];
  const peer = { report: peerAs('first start'), streamEndedMs: 0 };
  let nowMs = 0;
  const context = {
    clock: { nowMs: () => nowMs, wallMs: () => nowMs },
    logger: { warn: (message: string) => warnings.push(message) },
    backend: { range: () => [] },
    history: { replaysFrom: () => {}, isFresh: () => false, doubt: {}, terms: { load: () => {} } },
    digests: { report: () => {}, compare: () => {}, received: () => {} },
    lifecycle: { isRunning: true },
    node: { log: { first: 1, last: 0, handed: 0, committed: 0, termAt: () => 0 }, setEligibility() {} },
    cluster: {
      localId: 1n,
      clusterId: 9n,
      members: () => members,
      votingMembers: () => members,
      member: (id: bigint) => members.find((one) => one.id === id),
    },
    transport: {
      softwareOf: () => undefined,
      // The restart is so quick that no connection is seen to close.
      activeSinceMs: () => 0,
      streamEndedMs: () => peer.streamEndedMs,
      askReport: (_id: bigint, _timeoutMs: number, done: (report: PeerReport) => void) => done(peer.report),
    },
  } as unknown as MemberContext;
  const watch = new HistoryWatch(context, { appliedIndex: 0 } as ApplyLoop, assert.ifError);
  const poll = (): void => {
    nowMs += REPORT_POLL_MS;
    watch.tick(nowMs);
  };
  return { watch, peer, poll, warnings };
}

test('a peer that has just restarted is not reported as a copy, but a copy is', () => {
  const { watch, peer, poll, warnings } = setUp();
  const responder = 'second start';
  poll();
  peer.report = peerAs(responder);
  watch.admit(peerAs(responder));
  watch.admit(peerAs(responder));
  poll();
  assert.equal(watch.admit(peerAs(responder)), undefined);
  assert.deepEqual(warnings.splice(0), []);

  assert.equal(watch.admit(peerAs('copy')), 'duplicate');
  poll();
  assert.equal(watch.admit(peerAs('copy')), 'duplicate');
  assert.match(warnings.join(), /another process responds at its peer URL/);
});

test('a peer that restarts between two dials is admitted at once', () => {
  const { watch, peer, poll } = setUp();
  poll();
  peer.streamEndedMs = REPORT_POLL_MS + 1;
  assert.equal(watch.admit(peerAs('second start')), undefined);
});

test("a founder's first dial that arrives late is not reported as a wiped disk, but a wiped disk is", () => {
  const { watch, peer, poll, warnings } = setUp();
  const fresh = { ...peer.report, isFresh: true };
  poll();
  assert.equal(watch.admit(fresh), 'data-lost');
  poll();
  assert.deepEqual(warnings, []);
  peer.report = fresh;
  poll();
  assert.match(warnings.join(), /it was wiped/);
});
