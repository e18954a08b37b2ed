import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { silentLogger } from '../../contracts/logger.ts';
import { stoppedReport } from '../../contracts/peer-report.ts';
import { DIGEST_ENTRIES } from '../limits.ts';
import type { MemberParts } from '../member-parts.ts';
import { Digests } from './digests.ts';

/** Member 1 of three. Its v3 digest after an entry is the entry's index, and its v2 digest is 7. */
function member(storeIndex = 0, v2: { digest?: number } = { digest: 7 }) {
  const kv = { consistentIndex: storeIndex, digest: 0, revision: 0 };
  const cluster = { members: () => [1, 2, 3], member: () => ({}) };
  const digests = new Digests({
    kv,
    v2,
    cluster,
    logger: silentLogger,
  } as unknown as MemberParts);
  let last = 0;
  return {
    digests,
    applyTo(index: number) {
      while (last < index) {
        kv.digest = ++last;
        digests.applied(last);
      }
      digests.compare();
    },
    hears(id: bigint, index: number, more: { v3?: number; v2?: number; agreesWith?: bigint[] } = {}) {
      const digest = { index, v3: index, v2: 7, agreesWith: [], ...more };
      digests.received(id, { ...stoppedReport(id, 9n, undefined), digest });
      return digests.status();
    },
  };
}

test('digests are compared at equal indexes only, whoever is ahead', () => {
  const { digests, applyTo, hears } = member(5);
  applyTo(10);
  assert.deepEqual(hears(2n, 4, { v3: -1 }).different, [], 'the store was ahead of the replay');
  assert.deepEqual(hears(2n, 8).equal, [2n]);
  assert.deepEqual(hears(3n, 20, { v3: -1 }).different, []);
  hears(3n, 30);
  applyTo(25);
  assert.deepEqual(digests.status().different, [3n]);
  applyTo(DIGEST_ENTRIES + 100);
  assert.deepEqual(hears(2n, 100).equal, [2n], 'it has been overwritten');
  assert.deepEqual(hears(2n, 101, { v2: 0 }).equal, [2n], 'the v2 digest is unknown');
});

test('a member that a majority backs is never in doubt', () => {
  const { applyTo, hears } = member();
  applyTo(10);
  assert.equal(hears(2n, 10, { v2: 9 }).isInDoubt, false, 'the third has yet to respond');
  hears(3n, 10);
  const { isInDoubt, isV2Disputed } = hears(2n, 10, { v2: 9 });
  assert.deepEqual([isInDoubt, isV2Disputed], [false, false]);
});

test('a member is in doubt without a majority, and outvoted only by peers that agree', () => {
  const { applyTo, hears } = member();
  applyTo(10);
  hears(2n, 10, { v2: 9 });
  const alone = hears(2n, 10, { v2: 9, agreesWith: [3n] });
  assert.deepEqual([alone.isInDoubt, alone.isV2Disputed, alone.outvotedBy], [true, true, []]);
  assert.deepEqual(hears(3n, 10, { v2: 9 }).outvotedBy, [2n, 3n]);
  assert.deepEqual(hears(2n, 10, { v2: 11 }).outvotedBy, []);
});

test('a difference counts from the first index on, once for each report, until its peer agrees, restarts or is silent', () => {
  const { digests, applyTo, hears } = member(5);
  const mismatched = mock.fn();
  digests.mismatched.add(mismatched);
  assert.equal(digests.report(), undefined);
  applyTo(6);
  assert.deepEqual(
    [5, -1, 5, -1, -1].map((v3) => hears(2n, 5, { v3 }).isInDoubt),
    [false, false, false, false, true],
  );
  digests.compare();
  assert.deepEqual([mismatched.mock.callCount(), digests.status().isV2Disputed], [3, false]);
  hears(3n, 6);
  assert.deepEqual(digests.report(), { index: 6, v3: 6, v2: 7, agreesWith: [3n] });
  digests.received(2n, {
    ...stoppedReport(2n, 9n, undefined),
    instance: 'new',
    digest: { index: 7, v3: 7, v2: 7, agreesWith: [] },
  });
  digests.received(3n, undefined);
  assert.deepEqual([digests.status().equal, digests.status().different], [[], []]);
});

test('a v2 digest that is not known yet differs from none', () => {
  const { applyTo, hears } = member(0, {});
  applyTo(1);
  assert.deepEqual(hears(2n, 1).different, []);
});
