import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withoutSlownessWarnings } from './slowness-warnings.ts';

const logLine = (msg: string, fields: object, level = 'warn'): string =>
  `${JSON.stringify({ level, ts: '2026-01-01T00:00:00.000Z', caller: 'server/member', msg, ...fields })}\n`;

test('warnings of slow steps are removed from among the output', () => {
  const output = [
    logLine('apply request took too long', { took: '100.0ms', entries: 1 }),
    'first\n',
    logLine('request stats: request took too long', { method: 'Put', took: '301.5ms', remote: '' }),
    logLine('slow fdatasync', { took: '1007.3587ms', 'expected-duration': '1000ms' }),
    'second\n',
  ];
  assert.equal(withoutSlownessWarnings(output.join('')), 'first\nsecond\n');
});

test('warnings of quick steps, other warnings and other levels stay', () => {
  const output = [
    logLine('apply request took too long', { took: '99.9ms', entries: 1 }),
    logLine('apply request took too long', { entries: 1 }),
    logLine('request stats: request took too long', { method: 'Put', took: '200.0ms' }),
    logLine('slow fdatasync', { took: '7.3ms' }),
    logLine('automatic defragmentation failed', { took: '5000ms' }),
    logLine('slow fdatasync', { took: '5000ms' }, 'error'),
  ].join('');
  assert.equal(withoutSlownessWarnings(output), output);
});
