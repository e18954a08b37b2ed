import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type PeerReport, stoppedReport } from '../../contracts/peer-report.ts';
import { REPORT_POLL_MS } from '../limits.ts';
import type { ApplyLoop } from '../log/apply-loop.ts';
import type { MemberContext } from '../member-parts.ts';
import { HistoryWatch } from './history-watch.ts';

const peerAs = (instance: string): PeerReport => ({ ...stoppedReport(2n, 9n, undefined), instance });

test('a peer that has just restarted is not reported as a copy, but a copy is', () => {
  const members = [1n, 2n].map((id) => ({ id, clientURLs: [] }));
  const warnings: string[] = [];
  let [nowMs, responder] = [0, 'first start'];
  const context = {
    clock: { nowMs: () => nowMs, wallMs: () => nowMs },
    logger: { warn: (message: string) => warnings.push(message) },
    backend: { range: () => [] },
    history: { replaysFrom: () => {}, isFresh: () => false },
    digests: { report: () => {}, compare: () => {}, received: () => {} },
    lifecycle: { isRunning: true },
    node: {},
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
      askReport: (_id: bigint, _timeoutMs: number, done: (report: PeerReport) => void) =>
        done(peerAs(responder)),
    },
  } as unknown as MemberContext;
  const watch = new HistoryWatch(context, { appliedIndex: 0 } as ApplyLoop, assert.ifError);
  const poll = (): void => {
    nowMs += REPORT_POLL_MS;
    watch.tick(nowMs);
  };

  poll();
  responder = 'second start';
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
