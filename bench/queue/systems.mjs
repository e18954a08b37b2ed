// The queues that are compared. Each starts its servers, and gives `open(name)`, which returns a queue with its own connections.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePort } from '@quorate/base/testing';
import { TestCluster } from '../../test/dist/harness/cluster.js';
import { projectRoot, released } from '../../test/dist/harness/tools.js';

const NOBODY = 65534;

/** Starts a server in a temporary directory, and waits until it prints `ready`. */
async function startServer(prepare, ready) {
  const directory = mkdtempSync(join(tmpdir(), 'queue-'));
  chmodSync(directory, 0o777);
  // PostgreSQL refuses to run as root.
  const options = { cwd: directory, ...(process.getuid() === 0 && { uid: NOBODY }) };
  const port = await freePort();
  const [program, ...args] = prepare(port, options);
  const child = spawn(program, args, options);
  await new Promise((resolve, reject) => {
    child.on('error', reject).on('exit', () => reject(new Error(`${program} has exited`)));
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => text.includes(ready) && resolve());
  });
  const stop = async () => {
    child.kill('SIGTERM');
    await once(child, 'exit');
    rmSync(directory, { recursive: true });
  };
  return { port, stop };
}

/** @param checkout the built tree whose client is measured */
const quorate = (members, checkout) => async () => {
  const { EtcdClient } = await import(pathToFileURL(join(checkout, 'dist/client.js')));
  const cluster = await TestCluster.start({ kinds: Array(members).fill('ours') });
  return {
    stop: () => cluster.dispose(),
    open(name) {
      const client = new EtcdClient({ endpoints: cluster.members.map(({ clientURL }) => clientURL) });
      const queue = client.json().queue(name);
      let consumer;
      return {
        push: (value) => queue.push(value),
        consume(handler, concurrency) {
          consumer = queue.consume((job) => handler(job.value), { concurrency });
        },
        async close() {
          await consumer?.stop({ drain: true });
          client.close();
        },
      };
    },
  };
};

async function bullmq() {
  const { Queue, Worker } = await import('bullmq');
  const { port, stop } = await startServer(
    (port) => `redis-server --bind 127.0.0.1 --port ${port} --appendonly yes --appendfsync always`.split(' '),
    'Ready to accept',
  );
  const connection = { host: '127.0.0.1', port };
  return {
    stop,
    open(name) {
      const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } });
      let worker;
      return {
        push: (value) => queue.add('job', value),
        consume(handler, concurrency) {
          worker = new Worker(name, async (job) => handler(job.data), { connection, concurrency });
        },
        close: () => Promise.all([worker?.close(), queue.close()]),
      };
    },
  };
}

async function graphile() {
  const { Logger, makeWorkerUtils, run } = await import('graphile-worker');
  const { port, stop } = await startServer((port, options) => {
    const programs = execFileSync('pg_config', ['--bindir'], { encoding: 'utf8' }).trim();
    execFileSync(join(programs, 'initdb'), ['-D', 'data', '-U', 'postgres', '-A', 'trust'], options);
    return [join(programs, 'postgres'), '-D', 'data', '-h', '127.0.0.1', '-k', '', '-p', `${port}`];
  }, 'ready to accept');
  const shared = {
    connectionString: `postgres://postgres@127.0.0.1:${port}/postgres`,
    logger: new Logger(() => () => {}),
  };
  return {
    stop,
    async open(name) {
      const utils = await makeWorkerUtils(shared);
      await utils.migrate();
      let runner;
      return {
        push: (value) => utils.addJob(name, value),
        consume(handler, concurrency) {
          runner = run({ ...shared, concurrency, noHandleSignals: true, taskList: { [name]: handler } });
        },
        async close() {
          await (await runner)?.stop();
          await utils.release();
        },
      };
    },
  };
}

export const systems = {
  quorate: quorate(1, projectRoot),
  'three-members': quorate(3, projectRoot),
  'last-release': quorate(1, released()),
  bullmq,
  'graphile-worker': graphile,
};
