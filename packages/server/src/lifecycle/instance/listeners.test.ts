import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { needsUnix, testDirectory } from '@quorate/base/testing';
import { createServer } from '@quorate/wire';
import type { ListenUrl } from '../../config/index.ts';
import { listenAll } from './listeners.ts';

test(
  'the socket that a killed process has left is taken over, one of a process that runs is not',
  needsUnix('Unix sockets'),
  async (t) => {
    const directory = testDirectory(t);
    const path = join(directory, 'socket');
    const program = `require('net').createServer().listen(${JSON.stringify(path)}, () => console.log('listening'))`;
    const other = spawn(process.execPath, ['-e', program]);
    t.after(() => other.kill('SIGKILL'));
    await once(other.stdout, 'data');

    const server = createServer({});
    t.after(() => server.destroy());
    const urls: ListenUrl[] = [{ url: `unix://${path}`, scheme: 'unix', host: '', port: 0, path }];
    await assert.rejects(listenAll(server, urls, undefined), { message: /address already in use/ });
    other.kill('SIGKILL');
    await once(other, 'exit');
    await listenAll(server, urls, undefined);

    const file = join(directory, 'file');
    writeFileSync(file, '');
    await assert.rejects(listenAll(server, [{ ...(urls[0] as ListenUrl), path: file }], undefined));
    assert.ok(existsSync(file));
  },
);
