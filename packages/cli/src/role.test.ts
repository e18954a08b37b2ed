import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadCommand, silentLogger, startServer } from '@quorate/server/internal';

test('only the etcd command acts on --proxy: an embedded server refuses it', async () => {
  const command = loadCommand(['--proxy=on'], {});
  assert.ok(command.kind === 'serve');
  await assert.rejects(startServer(command.config, silentLogger, assert.ifError), /cannot be a v2 proxy/);
});
