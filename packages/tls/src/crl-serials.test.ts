import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { crlSerials } from './crl-serials.ts';
import { issue, revocationList } from './testing/pki.ts';

const [one, other] = [await issue({ serial: '1f' }), await issue({ serial: '00abcdef0123456789' })];

test('serial numbers are read, and neither a truncated list nor a certificate passes for a list', async () => {
  const list = await revocationList(one, [one, other]);
  assert.deepEqual(crlSerials(list), ['1f', '00abcdef0123456789']);
  assert.deepEqual(crlSerials(await revocationList(one, [])), []);
  assert.throws(() => crlSerials(new X509Certificate(one.cert).raw));
  for (let length = 0; length < list.length; length++)
    assert.throws(() => crlSerials(list.subarray(0, length)));
});

test('a version 1 list with 20,000 entries is read whole', () => {
  const sequence = (hex: string): string => `3083${(hex.length / 2).toString(16).padStart(6, '0')}${hex}`;
  const time = `170d${Buffer.from('200101000000Z').toString('hex')}`;
  const serials = Array.from({ length: 20_000 }, (_, index) => (0x1000 + index).toString(16));
  const entries = sequence(serials.map((serial) => `30130202${serial}${time}`).join(''));
  assert.deepEqual(crlSerials(Buffer.from(sequence(sequence(`30003000${time}${entries}`)), 'hex')), serials);
});
