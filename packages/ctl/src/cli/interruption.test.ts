import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { needsUnix } from '@quorate/base/testing';

const etcdctl = fileURLToPath(new URL('../etcdctl-main.js', import.meta.url));

test(
  'a command that holds nothing ends with the first signal, whatever its arguments are called',
  needsUnix('signals'),
  async () => {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    const child = spawn(process.execPath, [etcdctl, `--endpoints=127.0.0.1:${port}`, 'watch', 'lock']);
    try {
      const ended = once(child, 'exit');
      const [socket] = await once(server, 'connection');
      child.kill('SIGTERM');
      const late = setTimeout(() => child.kill('SIGKILL'), 5000);
      assert.deepEqual(await ended, [null, 'SIGTERM']);
      clearTimeout(late);
      socket.destroy();
    } finally {
      child.kill('SIGKILL');
      server.close();
    }
  },
);
