import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoredObject } from '../../contracts/witness-store.ts';
import { survivorHash } from '../../datadir/evidence/history-rules.ts';
import { MemoryWitness } from '../../maintenance/witness/memory-witness.ts';
import { encodeRecord, parseRecord, recordNameOf } from '../../member/witness/record.ts';
import { historyOf, peerUrlsOf, testProcess } from '../testing/fixtures.ts';
import { retireFormerRecord } from './retire-record.ts';

const OLD = historyOf(1);
const RECOVERED = historyOf(2, OLD);
const RECORD = {
  history: OLD.id,
  registration: { id: 'a', index: 5, pair: [1n, 2n] },
  holder: { id: 2n, sinceMs: 1 },
  floor: { index: 6, term: 2, revision: 1 },
  addresses: [1, 2].map((one) => survivorHash(peerUrlsOf(one))),
};

test('a recovered or restored member retires the former record from any address, but never a damaged or foreign one', async (t) => {
  const valid = encodeRecord(RECORD, '');
  for (const [history, bytes, retires] of [
    [RECOVERED, valid, true],
    [RECOVERED, encodeRecord({ ...RECORD, addresses: RECORD.addresses.slice(1) }, ''), true],
    [{ ...RECOVERED, kind: 'restored' }, valid, true],
    [RECOVERED, valid.subarray(1), false],
    [RECOVERED, encodeRecord({ ...RECORD, history: 'other' }, ''), false],
  ] as const) {
    const own = testProcess(t);
    const objects = new Map<string, StoredObject>([[recordNameOf(OLD.id), { bytes, version: 'first' }]]);
    // The second start finds nothing left to do.
    for (let starts = 0; starts < 2; starts++) {
      retireFormerRecord({ ...own, openStore: async () => new MemoryWitness(objects) }, history);
      await own.pass(1);
    }
    const stored = objects.get(recordNameOf(OLD.id))!;
    if (retires)
      assert.deepEqual(parseRecord(stored.bytes), {
        ...parseRecord(bytes),
        registration: { ...RECORD.registration, id: RECOVERED.id },
        counter: 1,
        retiredBy: RECOVERED.id,
      });
    else assert.equal(stored.version, 'first');
    assert.deepEqual([own.logged(/retired/), own.clock.pendingTimers], [Number(retires), 0]);
  }
});
