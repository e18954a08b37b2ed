import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressOf } from './address.ts';

test('the zone of an IPv6 address is decoded, and left out of the Host header', () => {
  for (const zone of ['%25eth0', '%eth0']) {
    const { host, port, authority } = addressOf(`http://[fe80::1${zone}]:2380`);
    assert.deepEqual([host, port, authority], ['fe80::1%eth0', 2380, '[fe80::1]:2380']);
  }
});
