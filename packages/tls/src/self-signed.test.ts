import assert from 'node:assert/strict';
import { mkdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { holdDirectory } from '@quorate/host';
import { TlsError } from './errors.ts';
import { selfSignedFiles } from './self-signed.ts';

const skip = process.platform !== 'linux' && 'needs /proc';

test('a certificate in a held directory that was deleted fails, and does not hang', { skip }, async (t) => {
  const directory = join(testDirectory(t), 'app');
  mkdirSync(directory);
  const held = holdDirectory(directory);
  assert.ok(held);
  t.after(held.release);
  rmdirSync(directory);
  await assert.rejects(selfSignedFiles(`${held.path}/data/fixtures`, ['localhost'], 1), TlsError);
});
