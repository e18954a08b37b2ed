import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

const SOURCES = new URL('../../../../src/simulation/checkers/raft/', import.meta.url);

test('the Raft checkers import nothing from the core but its wire types', () => {
  const imported = readdirSync(SOURCES).flatMap((name) => {
    const names = /^import ([^;]*) from '@quorate.raft'/m.exec(
      readFileSync(new URL(name, SOURCES), 'utf8'),
    )?.[1];
    return names?.match(/\w+/g) ?? [];
  });
  assert.deepEqual(new Set(imported), new Set(['type', 'Message', 'MessageType', 'ConfState', 'EntryType']));
});
