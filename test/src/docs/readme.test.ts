// The README shows real output: the commands under "Run it" run here, and its cluster in pages.long.test.ts.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { needsUnix } from '@quorate/base/testing';
import { freePort, projectRoot, startMember, temporaryDirectory } from '../harness/process.ts';
import { consoleExamples, sectionOf } from './console-blocks.ts';

test('the commands of the README print what it shows', needsUnix('a POSIX shell'), async () => {
  const page = readFileSync(join(projectRoot, 'README.md'), 'utf8');
  const found = consoleExamples(sectionOf(page, 'Run it'));
  assert.ok(found.length >= 5, 'the README has examples');
  const directory = temporaryDirectory();
  const member = await startMember({
    dataDir: join(directory.path, 'data'),
  });
  try {
    for (const { command, output } of found) {
      const address = `127.0.0.1:${member.clientPort}`;
      const { stdout, stderr } = spawnSync('sh', ['-c', command.replaceAll('127.0.0.1:2379', address)], {
        cwd: projectRoot,
        encoding: 'utf8',
        env: { ...process.env, ETCDCTL_ENDPOINTS: address },
      });
      assert.equal((stdout + stderr).trimEnd(), output.trimEnd(), command);
    }
  } finally {
    await member.end('SIGTERM');
    directory.dispose();
  }
});

test('a member is embedded from flags as EMBEDDING.md shows', async () => {
  const [, code = ''] =
    /### From flags[\s\S]*?```js\n([\s\S]*?)```/.exec(
      readFileSync(join(projectRoot, 'docs', 'EMBEDDING.md'), 'utf8'),
    ) ?? [];
  const directory = temporaryDirectory();
  const [client, peer] = [`http://127.0.0.1:${await freePort()}`, `http://127.0.0.1:${await freePort()}`];
  const env = {
    ...{ ETCD_LISTEN_CLIENT_URLS: client, ETCD_ADVERTISE_CLIENT_URLS: client },
    ...{ ETCD_LISTEN_PEER_URLS: peer, ETCD_INITIAL_ADVERTISE_PEER_URLS: peer },
  };
  const program = code
    .replace("'infra0.etcd'", JSON.stringify(join(directory.path, 'data')))
    .replace(', {});', `, ${JSON.stringify(env)});`);
  const options = { cwd: projectRoot, encoding: 'utf8' } as const;
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], options);
  directory.dispose();
  assert.match(stdout, /^serves as [0-9a-f]+\n$/, stderr);
});
