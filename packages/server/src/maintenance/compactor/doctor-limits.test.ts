// Doctor also runs in a browser and imports no other package, so it has its own copy of these limits.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as doctor from '@quorate/admin';
import { roomForCopy } from '@quorate/storage';
import { QUOTA_CLEAR_SHARE } from '../../state/apply/limits.ts';

test('doctor and the member agree on when an alarm clears, and when a copy fits', () => {
  assert.equal(doctor.QUOTA_CLEAR_SHARE, QUOTA_CLEAR_SHARE);
  for (const bytes of [0, 12_345, 2 ** 33]) assert.equal(doctor.roomForCopy(bytes), roomForCopy(bytes));
});
