import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyFromLatin1 } from '@quorate/base';
import { DecodeError, LeaseInternalResponse, LeaseTimeToLiveResponse } from '@quorate/proto';
import { keysIn } from '../../state/lease/key-fields.ts';
import { setUp } from '../../state/lease/testing/fixtures.ts';
import { decodeLeaseResponse, encodeLeaseResponse } from './lease-response.ts';

test("a lease's keys are sorted, and travel in the bytes of the generated codec", () => {
  for (const names of [[], ['b', '\xff', 'a\0', 'a'.repeat(300), 'a', '*']]) {
    const keys = [...names].sort().map(keyFromLatin1);
    const { lessor, attach } = setUp();
    const lease = lessor.grant(1n, 60);
    for (const name of names) attach(1n, name);
    const keyFields = lease.listKeys(1000).next().value as Uint8Array;
    assert.deepEqual([...keysIn(keyFields)], keys);
    const response = LeaseTimeToLiveResponse.create({ ID: -7n, TTL: 42, grantedTTL: 60 });
    const bytes = Buffer.from(
      LeaseInternalResponse.encode({ leaseTimeToLiveResponse: { ...response, keys } }),
    );
    assert.deepEqual(encodeLeaseResponse({ response, keyFields }), bytes);
    assert.deepEqual(decodeLeaseResponse(bytes), { response, keyFields });
    assert.throws(() => decodeLeaseResponse(bytes.subarray(0, -1)), DecodeError);
  }
});
