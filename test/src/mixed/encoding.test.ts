import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { type AnyMessageType, isCanonical, services } from '@quorate/proto';
import { roundsOr } from '../harness/settings.ts';
import { draw, toProtobuf } from './requests.ts';

const { KV, Lease, Maintenance } = services;
const METHODS = [
  KV.Put,
  KV.DeleteRange,
  KV.Txn,
  KV.Compact,
  Lease.LeaseGrant,
  Lease.LeaseRevoke,
  Maintenance.Alarm,
];
/** A number field holds this only approximately, so such a request is always encoded again. */
const LARGEST = Buffer.from('ffffffffffffffff7f', 'hex');

function reencoded(type: AnyMessageType, bytes: Uint8Array): Buffer | undefined {
  try {
    return type.encode(type.decode(bytes) as never);
  } catch {
    return undefined;
  }
}

for (const { path, request: type } of METHODS) {
  test(`${path}: a request is canonical exactly if encoding it again changes nothing`, () => {
    const random = seededRandom(1);
    const seen = new Set<boolean>();
    for (let round = 0; round < roundsOr(2000); round++) {
      const bytes = toProtobuf(draw(type, { random, revision: 2 ** 40, ttls: [0, -1, 5] }), random);
      const canonical = reencoded(type, bytes) as Buffer;
      seen.add(canonical.equals(bytes));
      if (!canonical.includes(LARGEST)) assert.ok(isCanonical(type, canonical), canonical.toString('hex'));
      const damaged = Buffer.from(canonical);
      damaged[random.nextBelow(damaged.length + 1)] = random.nextBelow(256);
      for (const input of [bytes, damaged]) {
        if (reencoded(type, input)?.equals(input) === false)
          assert.ok(!isCanonical(type, input), input.toString('hex'));
      }
    }
    assert.equal(seen.size, 2);
  });
}
