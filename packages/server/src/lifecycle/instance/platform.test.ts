import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';

const SOURCES = new URL('../../../src/lifecycle/instance/', import.meta.url);

test('only the real platform and the audit log use the system clock, randomness and disk', () => {
  const users = readdirSync(SOURCES)
    .filter((name) => !name.endsWith('.test.ts'))
    .filter((name) =>
      /systemClock|systemRandom|nodeDisk|node:timers/.test(readFileSync(new URL(name, SOURCES), 'utf8')),
    );
  const allowed = ['node-platform', 'peer-network', 'ports', 'client-server', 'request-observers'];
  assert.deepEqual(users.sort(), allowed.map((name) => `${name}.ts`).sort());
});
