import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { namesInHostsFile } from './hosts-file.ts';

test('an address has every name of every line that lists it', (t) => {
  const directory = testDirectory(t);
  const path = join(directory, 'hosts');
  const lines = [
    '10.0.0.1\ta.peers.test a # b.peers.test',
    '# 10.0.0.1 c.peers.test',
    '10.0.0.11 d.peers.test',
    ' 10.0.0.1 e.peers.test.',
    'FD00:0:0::1 f.peers.test',
  ];
  writeFileSync(path, lines.join('\r\n'));
  assert.deepEqual(namesInHostsFile('10.0.0.1', path), ['a.peers.test', 'a', 'e.peers.test']);
  assert.deepEqual(namesInHostsFile('fd00::1', path), ['f.peers.test']);
  assert.deepEqual(namesInHostsFile('10.0.0.1', join(directory, 'missing')), []);
});
