// A history watch whose peers respond as a test says.

import assert from 'node:assert/strict';
import type { Mock, TestContext } from 'node:test';
import { emptyBytes } from '@quorate/base';
import { Entry } from '@quorate/proto';
import type { Message, MessageType } from '@quorate/raft';
import { MemoryBackend } from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { LogPosition, PeerReport } from '../../../contracts/peer-report.ts';
import { historyOf, memberOf, testProcess } from '../../../lifecycle/testing/fixtures.ts';
import { Cluster } from '../../../state/membership/cluster.ts';
import type { WrongHistoryError } from '../../../state/membership/wrong-history.ts';
import { REPORT_POLL_MS } from '../../limits.ts';
import type { ApplyLoop } from '../../log/apply-loop.ts';
import type { MemberContext } from '../../member-parts.ts';
import { HistoryWatch } from '../history-watch.ts';
import { OwnHistory } from '../own-history.ts';

export const HISTORY = historyOf(1);

export const at = (index: number): LogPosition => ({ index, term: 2 });

/** Member 1 of three. It follows member 2 in term 2, and has committed four entries of five. The fourth has no request. */
export function setUp(
  t: TestContext,
  { isNamed = true, hasRun = true, isAdded = true, snapshotIndex = 0 } = {},
) {
  const own = testProcess(t);
  const stored = { memberId: 1n, clusterId: 9n, history: HISTORY, originIndex: 0 };
  const history = new OwnHistory({ ...own, ...stored, stored: isNamed ? stored : undefined });
  const backend = new MemoryBackend({ clock: own.clock, onError: assert.ifError });
  const cluster = new Cluster({ localId: 1n, clusterId: 9n, v2: new V2Store(), backend });
  for (const id of isAdded ? [1, 2, 3] : [2, 3])
    cluster.addMember(memberOf(id, hasRun || id > 1 ? {} : { clientURLs: [] }), true);
  const entries = [1, 2, 3, 4, 5].map((index) =>
    Entry.create({ index, term: Math.min(index, 2), data: index === 4 ? emptyBytes : Uint8Array.of(index) }),
  );
  const log = {
    first: snapshotIndex + 1,
    last: 5,
    handed: 5,
    committed: 4,
    end: at(5),
    termAt: (index: number) => entries[index - 1]?.term,
    entryAt: (index: number) => entries[index - 1],
  };
  const node = {
    log,
    leader: 2n,
    term: 2,
    isLeader: false,
    mayElect: (_last: LogPosition) => true,
    setEligibility: (rule: object): unknown => Object.assign(node, rule),
  };
  const requests: { id: bigint; done(report?: PeerReport): void }[] = [];
  const link = { isOurs: true, sinceMs: 0 as number | undefined };
  const compared = new Set<bigint>();
  const lifecycle = { isRunning: true, isReady: true };
  const loop = { appliedIndex: 4, appliedTerm: 2 };
  const failures: string[] = [];
  const context = {
    ...own,
    backend,
    history,
    cluster,
    node,
    lifecycle,
    files: { hasFailed: false },
    witness: () => undefined,
    snapshotIndex,
    snapshotTerm: log.termAt(snapshotIndex) ?? 0,
    digests: {
      report() {},
      compare: t.mock.fn() as Mock<() => void>,
      received: (id: bigint, report?: PeerReport) => (report ? compared.add(id) : compared.delete(id)),
    },
    transport: {
      softwareOf: () => link,
      activeSinceMs: () => link.sinceMs,
      streamEndedMs: (): number | undefined => undefined,
      askReport: (id: bigint, _timeoutMs: number, done: () => void) => requests.push({ id, done }),
    },
  };
  const watch = new HistoryWatch(context as unknown as MemberContext, loop as ApplyLoop, (error) => {
    failures.push((error as WrongHistoryError).reason);
    lifecycle.isRunning = false;
  });
  const template = watch.report();
  const reportOf = (memberId: bigint, fields: Partial<PeerReport> = {}): PeerReport => ({
    ...template,
    memberId,
    instance: 'first',
    ...fields,
  });
  /** @returns the peers that have yet to respond */
  function tick(ms = REPORT_POLL_MS): bigint[] {
    own.clock.skip(ms);
    watch.tick(own.clock.nowMs());
    return requests.map(({ id }) => id);
  }
  /**
   * Each argument lists the fields in which the report of member 2 or 3 differs from this member's. Undefined means no response.
   */
  function respond(...responses: (Partial<PeerReport> | undefined)[]): void {
    for (const { id, done } of requests.splice(0))
      done(responses[Number(id) - 2] && reportOf(id, responses[Number(id) - 2]));
  }
  const poll: typeof respond = (...responses) => {
    tick();
    respond(...responses);
  };
  const delivered: number[] = [];
  const passes = (type: MessageType, from = 2n): boolean =>
    watch.screen({ type, from } as Message, () => delivered.push(type));
  const admit = (id: bigint, fields?: Partial<PeerReport>) => watch.admit(reportOf(id, fields));
  return {
    ...context,
    watch,
    link,
    loop,
    compared,
    failures,
    delivered,
    reportOf,
    tick,
    respond,
    poll,
    passes,
    admit,
  };
}
