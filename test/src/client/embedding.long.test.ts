// Embedded members in processes of their own.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Child } from '../harness/child.ts';
import { freePort, projectRoot, temporaryDirectory } from '../harness/process.ts';

async function run(t: TestContext, program: string): Promise<string> {
  const directory = temporaryDirectory();
  const server = JSON.stringify(pathToFileURL(join(projectRoot, 'dist', 'server.js')).href);
  writeFileSync(join(directory.path, 'app.mjs'), `import { startMember } from ${server};\n${program}`);
  const app = new Child([process.execPath, 'app.mjs'], { cwd: directory.path });
  t.after(() => app.kill().then(directory.dispose));
  const output = await app.exited;
  assert.equal(await app.ended, 0, output);
  return output;
}

test('workers of node:cluster cannot share a client port', async (t) => {
  const output = await run(
    t,
    `import cluster from 'node:cluster';
    import { once } from 'node:events';
    if (cluster.isWorker) {
      const options = { dataDir: 'data-' + cluster.worker.id, clientPort: ${await freePort()}, peerPort: 0 };
      process.send(await startMember(options).then(() => 'started', (error) => error.message));
    } else {
      for (const _ of [1, 2]) console.log(...await once(cluster.fork(), 'message').then(([text]) => [text]));
      for (const worker of Object.values(cluster.workers)) worker.process.kill('SIGKILL');
    }`,
  );
  assert.match(output, /^started\nlisten tcp .*address already in use/);
});

test('a member in a thread lets the process end after a stop, a canceled start or an exit', async (t) => {
  const initialCluster = {
    a: `http://127.0.0.1:${await freePort()}`,
    b: `http://127.0.0.1:${await freePort()}`,
  };
  const start = `await startMember({ dataDir: 'data', clientPort: 0, thread: true })`;
  const canceled = await run(
    t,
    `await (${start}).stop();
    const waiting = new AbortController();
    const ignore = () => {};
    const logger = { debug: ignore, warn: ignore, error: ignore, info: () => waiting.abort('canceled') };
    const options = { dataDir: 'a', name: 'a', clientPort: 0, initialCluster: ${JSON.stringify(initialCluster)} };
    await startMember({ ...options, thread: true, logger, signal: waiting.signal }).catch(console.log);`,
  );
  assert.equal(canceled, 'canceled\n');
  assert.equal(await run(t, `await (${start}).client.put('a', '1');\nprocess.exit(0);`), '');
});
