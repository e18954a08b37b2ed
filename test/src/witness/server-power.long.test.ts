// Cuts the power of each witness that docs/TWO-MEMBERS.md lists, right after it has acknowledged a write.
//
// A server runs in a mount namespace whose /tmp is an ext4 image, which also keeps SeaweedFS's sockets apart. A copy of the image holds
// what the file system has written to its device, and so what a power failure leaves. This does not model a disk's own cache.
import '../harness/own-network.ts';
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { openWitnessStore, parseWitnessUrl, type WitnessStore } from '@quorate/server/internal';
import { CREDENTIALS, createBucket, MINIO, minioCommand, WEED, weedArguments } from '../archive/s3-server.ts';
import { scratch } from '../archive/tools.ts';
import type { Child } from '../harness/child.ts';
import { eventually } from '../harness/cluster.ts';
import { launch } from '../harness/launch.ts';
import { freePort } from '../harness/process.ts';
import { isSelected, roundsOr } from '../harness/settings.ts';
import { missing } from '../harness/tools.ts';
import { isRoot, run } from '../robustness/commands.ts';
import { textOf } from './store-suite.ts';

/** The program is opened first, because the mount may hide it. */
const PROGRAM = '/proc/self/fd/3';
const ON_VOLUME = 'exec 3<"$1" && mount -o "$2" "$3" /tmp && cd /tmp && echo mounted && shift 3 && exec "$@"';
/** Keeps the journal's timer from saving a write that the server has not synced. */
const NO_TIMED_COMMIT = 'commit=600';

interface Server {
  readonly program: string;
  command(port: number): Promise<string[]>;
  url(port: number, child: Child): string;
  prepare?(port: number): void;
}

const bucketUrl = (port: number): string => `s3://bucket/witness?endpoint=http://127.0.0.1:${port}`;
const SERVERS = {
  MinIO: {
    program: MINIO,
    command: async (port) => minioCommand(PROGRAM, '/tmp', port),
    url: bucketUrl,
    prepare: (port) => createBucket(port, { isVersioned: false }),
  },
  SeaweedFS: {
    program: WEED,
    command: async (port) => [PROGRAM, ...(await weedArguments('/tmp', port))],
    url: bucketUrl,
  },
  'a directory': {
    program: '/bin/sleep',
    command: async () => ['sleep', 'infinity'],
    url: (_port, { pid }) => `file:///proc/${pid}/root/tmp`,
  },
} satisfies Record<string, Server>;

/** @returns the server's store, and a function that cuts its power and leaves the image for the next start */
async function powerOn(
  t: TestContext,
  server: Server,
  command: string[],
  port: number,
  image: string,
  mount: string,
) {
  const options = `loop,${NO_TIMED_COMMIT},${mount}`;
  const child = launch(
    t,
    'unshare',
    ['--mount', 'sh', '-c', ON_VOLUME, '-', server.program, options, image, ...command],
    CREDENTIALS,
  );
  await child.prints('mounted');
  const store = openWitnessStore(parseWitnessUrl(server.url(port, child)), CREDENTIALS);
  t.after(() => store.close());
  await eventually('the server to accept a write', 120_000, () => {
    server.prepare?.(port);
    return store.write(randomUUID(), Buffer.alloc(1), undefined);
  });
  return {
    store,
    sync: () => run('sync', ['--file-system', `/proc/${child.pid}/root/tmp`]),
    async cut(): Promise<void> {
      // The end of the process unmounts the volume, which syncs it.
      child.signal('SIGSTOP');
      await run('cp', ['--sparse=always', image, `${image}.cut`]);
      await child.kill();
      await run('mv', [`${image}.cut`, image]);
    },
  };
}

async function replace(store: WitnessStore, text: string): Promise<string> {
  const version = await store.write('record', Buffer.from(text), (await store.read('record'))?.version);
  assert.ok(version);
  return version;
}

/** @returns how many of the cuts lost the last acknowledged write */
async function lossesOf(t: TestContext, server: Server, mount: string, cuts: number): Promise<number> {
  const image = join(scratch(t), 'volume.img');
  await run('truncate', ['--size=2G', image]);
  await run('mkfs.ext4', ['-q', '-E', 'lazy_itable_init=0,lazy_journal_init=0', image]);
  const port = await freePort();
  const command = await server.command(port);
  let running = await powerOn(t, server, command, port, image, mount);
  let losses = 0;
  for (let cut = 0; cut < cuts; cut++) {
    // SeaweedFS can stall a write for a while after its start.
    await eventually('a write', 120_000, () => replace(running.store, `free ${cut}`));
    await running.sync();
    for (let write = 0; write <= cut; write++) await replace(running.store, `held ${cut} ${write}`);
    await running.cut();
    running = await powerOn(t, server, command, port, image, mount);
    const found = await eventually('a read', 120_000, async () => ({
      ...(await textOf(running.store, 'record')),
    }));
    t.diagnostic(`cut ${cut}: ${found.text}`);
    if (found.text !== `held ${cut} ${cut}`) losses++;
  }
  return losses;
}

// The rows that lose the write show that the test can tell, and that the guide's demand is still needed.
for (const [name, mount, isDurable] of [
  ['a directory', 'defaults', true],
  ['MinIO', 'sync', true],
  ['MinIO', 'defaults', false],
  ['SeaweedFS', 'sync', true],
  ['SeaweedFS', 'defaults', false],
] as const) {
  const title = `${name} on a volume mounted with ${mount} ${isDurable ? 'keeps' : 'loses'} a write in a power cut`;
  const skip = isRoot ? missing(SERVERS[name].program, 'mkfs.ext4', '/dev/loop-control') : 'needs root';
  if (isSelected(title))
    test(title, { skip }, async (t) => {
      const losses = await lossesOf(t, SERVERS[name], mount, isDurable ? roundsOr(3) : 1);
      assert.equal(losses, isDurable ? 0 : 1);
    });
}
