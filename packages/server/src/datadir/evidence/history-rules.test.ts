import assert from 'node:assert/strict';
import { test } from 'node:test';
import { combinations } from '@quorate/base/testing';
import { type History, historyHash } from '@quorate/storage';
import { type PeerReport, stoppedReport } from '../../contracts/peer-report.ts';
import { encodeReport, parseReport } from '../../peer/requests/report.ts';
import {
  isRecoveredCopy,
  type LocalView,
  rejectionOf,
  survivorHash,
  verdictOf,
  verdictOnUnknown,
} from './history-rules.ts';

function history(kind: History['kind'], origin: string, id?: string, ...ancestors: string[]): History {
  const named = id === undefined ? undefined : historyHash(id);
  return {
    kind,
    origin: historyHash(origin),
    id: named,
    ancestors: ancestors.map((one) => historyHash(one)),
    beganMs: 1000,
  };
}

const founding = history('founded', 'flags');
const first = history('founded', 'flags', 'first');
const refounded = history('founded', 'flags', 'again');
const restoring = history('restored', 'file', undefined, 'first');
const restored = history('restored', 'file', 'second', 'first');
const restoredTwice = history('restored', 'file', 'twin', 'first');
const third = history('restored', 'later file', 'third', 'second', 'first');

function member(id: bigint, of: History | undefined, more: Partial<PeerReport> = {}): PeerReport {
  const isFresh = of !== undefined && of.id === undefined;
  const started = isFresh ? [] : [1n, 2n, 3n];
  return { ...stoppedReport(id, 9n, of), isFresh, hasRunBefore: !isFresh, started, ...more };
}

const local: LocalView = { termAt: (index) => (index < 10 ? undefined : 2), isVouchedFor: () => false };

function verdict(own: PeerReport, ...peers: PeerReport[]): string | undefined {
  const responses = peers.map(
    (report) => [report.memberId, { report, rejection: rejectionOf(own, report, local) }] as const,
  );
  return verdictOf(own, 3, new Map(responses))?.reason;
}

test('only members of one history exchange messages', () => {
  const rows = [
    [first, first, undefined],
    [founding, founding, undefined],
    [restoring, restoring, undefined],
    [first, undefined, undefined],
    [first, refounded, 'unrelated'],
    [first, restoring, 'successor'],
    [restoring, first, 'predecessor'],
    [third, first, 'predecessor'],
    [restored, restoredTwice, 'unrelated'],
    [restoring, history('restored', 'another file', undefined, 'first'), 'unrelated'],
    [first, founding, 'data-lost'],
    [restored, restoring, 'data-lost'],
    [restoring, restored, 'own-data-lost'],
    [restoring, undefined, 'own-data-lost'],
  ] as const;
  for (const [at, [own, other, expected]] of rows.entries()) {
    assert.equal(rejectionOf(member(1n, own), member(2n, other), local), expected, `row ${at}`);
  }
});

test('a founder that starts late is admitted, also by members without a history', () => {
  for (const of of [first, undefined]) {
    const running = member(1n, of, { started: [1n, 2n] });
    assert.equal(rejectionOf(running, member(3n, founding), local), undefined);
    assert.equal(rejectionOf(member(3n, founding), running, local), undefined);
    assert.equal(rejectionOf(member(3n, first, { started: [] }), running, local), undefined);
  }
});

test('data from before histories is kept out of a restored cluster in which it never ran', () => {
  const own = member(1n, restored, { started: [1n, 2n] });
  assert.equal(rejectionOf(own, member(3n, undefined), local), 'stranger');
  assert.equal(rejectionOf(own, member(3n, undefined), { ...local, isVouchedFor: () => true }), undefined);
  assert.equal(rejectionOf(own, member(3n, undefined, { hasRunBefore: false }), local), undefined);
  const rejecting = [1n, 2n].map((id) => member(id, restored, { rejection: 'stranger' }));
  assert.equal(verdict(member(3n, undefined), ...rejecting), 'outvoted');
});

test('applied entries with different terms show a fork within one history', () => {
  const own = member(1n, first, { appliedIndex: 20, appliedTerm: 2 });
  const at = (appliedIndex: number, appliedTerm: number) =>
    rejectionOf(own, member(2n, first, { appliedIndex, appliedTerm }), local);
  assert.deepEqual([at(5, 1), at(15, 2), at(20, 2), at(30, 2), at(30, 3)], Array(5).fill(undefined));
  assert.deepEqual([at(5, 3), at(15, 1), at(20, 3), at(30, 1)], Array(4).fill('forked'));
});

test('a member stops for a successor that has had a quorum, or for a majority of another history', () => {
  const own = member(1n, first);
  assert.equal(verdict(own, member(2n, restored), member(3n, first)), 'superseded');
  assert.equal(verdict(own, member(2n, refounded), member(3n, refounded)), 'outvoted');
  const unnamed = { ...history('restored', 'file of Go etcd', 'other'), beganMs: 2000 };
  assert.equal(verdict(own, member(2n, unnamed, { leaderId: 2n })), 'superseded');
  assert.equal(verdict(member(1n, founding), member(2n, first)), 'lost-data');
});

test('a member stops for a fork that only the leader of a majority can still see', () => {
  const led = { leaderId: 2n, term: 3 };
  const leader = member(2n, first, { ...led, rejection: 'forked' });
  assert.equal(verdict(member(1n, first), leader, member(3n, first, led)), 'forked');
  assert.equal(verdict(member(1n, first), leader, member(3n, first)), undefined);
});

test("a member stops for a fork that the holder of the pair's record leads", () => {
  const verdictIf = (isHolder: boolean, leaderId: bigint) => {
    const witness = { isHolder } as NonNullable<PeerReport['witness']>;
    const report = member(2n, first, { leaderId, witness });
    return verdictOf(member(1n, first), 2, new Map([[2n, { report, rejection: 'forked' }]]))?.reason;
  };
  assert.deepEqual(
    [verdictIf(true, 2n), verdictIf(false, 2n), verdictIf(true, 0n)],
    ['forked', undefined, undefined],
  );
});

test('no stray member stops a healthy one', () => {
  for (const stray of [founding, refounded, restoring, undefined]) {
    assert.equal(
      verdict(member(1n, first), member(2n, stray, { leaderId: 2n }), member(3n, first)),
      undefined,
    );
  }
  assert.equal(verdict(member(1n, restored), member(2n, first), member(3n, first)), undefined);
  assert.equal(verdict(member(1n, restored), member(2n, restoredTwice, { leaderId: 2n })), undefined);
  assert.equal(verdict(member(1n, restoring), member(2n, restored), member(3n, restored)), undefined);
  // A sole founder that is restored with its own flags gets the IDs of the cluster that grew from it.
  assert.equal(verdict(member(1n, first), member(2n, restored, { leaderId: 2n, started: [2n] })), undefined);
  // An old image of a member that was recovered by mistake, and has been replaced since.
  const report = member(7n, restored);
  assert.equal(
    verdictOf(member(1n, first), 3, new Map([[2n, { report, rejection: 'successor' }]])),
    undefined,
  );
});

test('a lone founder stops only if the cluster that it refounded still exists', () => {
  const on = (own: History, more: Partial<PeerReport>) =>
    verdictOnUnknown(member(1n, own), member(2n, first, more), 6000)?.reason;
  assert.equal(on(refounded, { leaderId: 2n }), 'refounded');
  assert.equal(on(refounded, { uptimeMs: 9000 }), 'refounded');
  assert.equal(on(refounded, { uptimeMs: 100 }), undefined);
  assert.equal(on(refounded, { leaderId: 2n, started: [2n, 3n] }), undefined);
  assert.equal(on(restored, { leaderId: 2n }), undefined);
});

test('a founder whose history is the older one is not told that it founded again', () => {
  const later = { ...refounded, beganMs: 5000 };
  const on = (own: History, other: History) =>
    verdictOnUnknown(member(1n, own), member(4n, other, { leaderId: 4n }), 6000)?.reason;
  assert.equal(on(first, later), 'superseded');
  assert.equal(on(first, { ...later, kind: 'restored' }), 'superseded');
  assert.equal(on(later, first), 'refounded');
});

test('a report survives the wire, and an invalid one is ignored', () => {
  const report = member(0xfffffffffffffffen, third, { rejection: 'forked' });
  assert.deepEqual(parseReport(encodeReport(report)), report);
  const fields = JSON.parse(encodeReport(report)) as object;
  const invalid = [{ memberId: 1 }, { started: 'x' }, { term: -1 }, { history: { ...third, id: '\n' } }];
  for (const text of ['null', '{', '[]', ...invalid.map((one) => JSON.stringify({ ...fields, ...one }))]) {
    assert.equal(parseReport(text), undefined, text);
  }
});

test('a recovery counts only at the peer URL that its survivor had in this history', () => {
  const unrecorded = history('recovered', 'third', 'third', 'second', 'first');
  const sent = { ...unrecorded, survivors: [survivorHash(['b', 'c']), survivorHash(['a'])] };
  const twice = parseReport(encodeReport(member(1n, sent)))?.history;
  const copiesAt = (own: History | undefined, other = twice) =>
    [['a'], ['c', 'b'], ['d']].filter((urls) => isRecoveredCopy(own, other, urls)).join(' ');
  assert.equal(copiesAt(first), 'c,b d');
  assert.equal(copiesAt(restored), 'a d');
  assert.equal(copiesAt(refounded), 'd');
  assert.equal(copiesAt(twice), '');
  assert.equal(copiesAt(first, unrecorded), '');
});

test('a sole voter has forked from a peer that has applied an entry that it lacks', () => {
  const own = member(1n, first, { term: 2, appliedIndex: 9, appliedTerm: 2, last: { index: 12, term: 2 } });
  const rejection = (appliedIndex: number, appliedTerm: number, isAlone = true) =>
    rejectionOf(own, member(2n, first, { appliedIndex, appliedTerm }), {
      ...local,
      leadsAlone: () => isAlone,
    });
  assert.deepEqual([rejection(13, 2), rejection(12, 3)], ['forked', 'forked']);
  assert.deepEqual([rejection(12, 2), rejection(13, 3, false)], [undefined, undefined]);
});

test('a follower is not counted with a forked leader that has never known it', () => {
  const position = { leaderId: 1n, term: 3 };
  const verdictIf = (started: bigint[]) =>
    verdict(
      member(3n, first),
      member(1n, first, { ...position, started, rejection: 'forked' }),
      member(2n, first, position),
    );
  assert.deepEqual([verdictIf([1n]), verdictIf([1n, 2n, 3n])], [undefined, 'forked']);
});

test('a member that has applied nothing, or only compacted entries of the current term, shows no fork', () => {
  const [running, empty] = [
    member(1n, first, { appliedIndex: 20, appliedTerm: 2 }),
    member(2n, first, { appliedTerm: 3 }),
  ];
  const compacted = member(2n, first, { appliedIndex: 5, appliedTerm: 2 });
  for (const peer of [empty, compacted])
    assert.deepEqual(
      [rejectionOf(running, peer, local), rejectionOf(peer, running, local)],
      [undefined, undefined],
    );
});

test('only a member that has started in a history of its own making takes others for strangers', () => {
  const rows = [
    [first, [1n], 'stranger'],
    [first, [2n], undefined],
    [first, [1n, 3n], undefined],
    [{ ...first, kind: 'adopted' }, [1n], undefined],
    [undefined, [1n], undefined],
  ] as const;
  for (const [own, started, expected] of rows)
    assert.equal(rejectionOf(member(1n, own, { started }), member(3n, undefined), local), expected);
});

test('half of the voters, or a history that is older or has no leader, replace nobody', () => {
  const own = member(1n, first);
  const ofFour = (...peers: PeerReport[]) =>
    verdictOf(
      own,
      4,
      new Map(
        peers.map((report) => [report.memberId, { report, rejection: rejectionOf(own, report, local) }]),
      ),
    )?.reason;
  assert.equal(ofFour(member(2n, refounded), member(3n, refounded)), undefined);
  assert.equal(ofFour(member(2n, restored, { started: [2n, 3n] })), undefined);
  for (const { kind, beganMs, leaderId } of combinations({
    kind: ['founded', 'recovered'],
    beganMs: [1000, 1001],
    leaderId: [0n, 2n],
  }))
    assert.equal(
      ofFour(member(2n, { ...refounded, kind, beganMs }, { leaderId })),
      kind === 'recovered' && beganMs > 1000 && leaderId !== 0n ? 'superseded' : undefined,
    );
});

test('a superseded member says how to rescue its writes exactly if the recovery may lack some', () => {
  const at = (index: number) => ({ index, term: 2 });
  const recovered = history('recovered', 'second', 'second', 'first');
  for (const { applied, last, predecessor } of combinations({
    applied: [undefined, 9, 10, 11],
    last: [undefined, 10, 11],
    predecessor: [first.id!, refounded.id!],
  })) {
    const own = member(1n, first, {
      ...(applied && { lastRequest: { ...at(applied), fingerprint: 0 }, committed: at(applied) }),
      ...(last && { last: at(last) }),
    });
    const recoveryPoints = [{ historyId: recovered.id!, predecessor, last: at(10) }];
    const report = member(2n, recovered, { recoveryPoints });
    const stop = verdictOf(own, 3, new Map([[2n, { report, rejection: 'successor' }]]), () => 'RESCUE');
    const warning = /It (has|may have) applied writes up to index 11 .* only copy\. RESCUE/.exec(
      stop!.message,
    );
    const expected = applied === 11 ? 'has' : last === 11 ? 'may have' : undefined;
    assert.deepEqual(
      [stop?.reason, warning?.[1], stop?.message.includes('RESCUE')],
      predecessor === first.id && expected
        ? ['superseded', expected, true]
        : ['superseded', undefined, false],
      `applied ${applied}, last ${last}`,
    );
  }
});
