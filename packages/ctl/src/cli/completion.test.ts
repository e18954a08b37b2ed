import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { needsUnix } from '@quorate/base/testing';
import { etcdctl } from '../v3/command-tree.ts';
import { bashCompletion } from './completion.ts';

/** What bash offers after these words; the last one is being typed. */
function offered(...words: string[]): string[] {
  const typed = ['etcdctl', ...words].map((word) => `'${word}'`).join(' ');
  const script = `${bashCompletion(etcdctl)}
COMP_WORDS=(${typed}); COMP_CWORD=${words.length}; __etcdctl_complete; printf '%s\\n' "\${COMPREPLY[@]}"`;
  return execFileSync('bash', ['-c', script], { encoding: 'utf8' }).trim().split('\n');
}

test('bash completes commands, those below them, and flags', needsUnix('a POSIX shell'), () => {
  assert.deepEqual(offered('mem'), ['member']);
  assert.deepEqual(offered('member', 'p'), ['promote']);
  assert.deepEqual(offered('--endpoints', 'a:1', 'lease', ''), [
    ...['grant', 'revoke', 'timetolive', 'list', 'keep-alive'],
    ...offered('lease', '--'),
  ]);
  assert.deepEqual(offered('get', 'key', '--print'), ['--print-value-only']);
  assert.ok(offered('get', '--').includes('--endpoints'));
});
