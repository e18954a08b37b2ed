// The smoke test of a platform: everything in main.mjs, a test member, and an embedded member that is defragmented, killed and restored.
import './main.mjs';
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { EtcdClient } from 'quorate/client';
import { startMember } from 'quorate/server';
import { startTestMember } from 'quorate/testing';

const directory = mkdtempSync('smoke-');
const [dataDir, snapshot, restoredDir] = ['data', 'snapshot.db', 'restored'].map((name) =>
  join(directory, name),
);

function command(name, ...args) {
  const file = fileURLToPath(new URL(`bin/${name}`, import.meta.resolve('quorate/package.json')));
  return promisify(execFile)(process.execPath, [file, ...args]);
}

const testMember = await startTestMember();
assert.equal(await testMember.client.update('a', () => '1'), '1');
await testMember.stop();

const source = `import { startMember } from 'quorate/server';
  process.send((await startMember({ dataDir: process.argv[1], clientPort: 0 })).endpoints[0]);`;
const application = spawn(process.execPath, ['--input-type=module', '-e', source, dataDir], {
  stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
});
const exited = once(application, 'exit');
const [endpoint] = await once(application, 'message');
const client = new EtcdClient({ endpoints: [endpoint] });
try {
  for (let round = 0; round < 8; round++) await client.put('before', 'x'.repeat(500_000));
  await command(
    'etcdctl',
    `--endpoints=${endpoint}`,
    '--command-timeout=60s',
    'compaction',
    '--physical',
    String(await client.put('before', '1')),
  );
  const size = async () => (await client.maintenance.status(endpoint)).dbSize;
  const fragmented = await size();
  await client.maintenance.defragment(endpoint);
  assert.ok((await size()) < fragmented);
  await client.put('after', '2');
} finally {
  application.kill('SIGKILL');
  client.close();
}
await exited;

const expected = new Map(Object.entries({ before: '1', after: '2' }));
const recovered = await startMember({ dataDir, clientPort: 0, thread: true });
assert.deepEqual(await recovered.client.getAll(), expected);
await command('etcdctl', `--endpoints=${recovered.endpoints[0]}`, 'snapshot', 'save', snapshot);
await recovered.stop();

await command('etcdutl', 'snapshot', 'restore', snapshot, '--data-dir', restoredDir);
const restored = await startMember({ dataDir: restoredDir, clientPort: 0 });
assert.deepEqual(await restored.client.getAll(), expected);
await restored.stop();
rmSync(directory, { recursive: true });
console.log(`restored on ${process.version}`);
