// The commands of etcdutl, each on a snapshot or a data directory of its own system.
import { copyFileSync, rmSync } from 'node:fs';
import { ctlOf, memberNode } from '../programs.ts';
import { commandMs, type Expected } from './output.ts';
import type { Measure, Site } from './site.ts';

function etcdutlMs({ server }: Site, args: readonly string[], expected?: Expected): Promise<number> {
  return commandMs([...ctlOf('etcdutl', server.contender, memberNode), ...args], expected);
}

/** @param field holds the store's revision in the output */
function inspection(line: string, field: string): Measure {
  const run = async (site: Site): Promise<number> => {
    // Go's hashkv writes to its file.
    const copy = site.path('inspected.db');
    copyFileSync(await site.snapshot(), copy);
    const marker = `"${field}":${site.contents.revision},`;
    return etcdutlMs(site, [...line.split(' '), copy, '-w', 'json'], { marker }).finally(() => rmSync(copy));
  };
  return { name: `etcdutl ${line}`, run };
}

/** Runs a command on the stopped member, and checks that it then has every key. */
async function offline(site: Site, run: () => Promise<number>): Promise<{ runMs: number; startMs: number }> {
  let runMs = 0;
  const startSeconds = await site.server.restart(async () => {
    runMs = await run();
  });
  await site.checkKeys();
  return { runMs, startMs: 1000 * startSeconds };
}

function restore(site: Site): ReturnType<typeof offline> {
  const { port } = site.server;
  const peer = `http://127.0.0.1:${port + 1}`;
  const member = [
    `--name=m${port}`,
    `--initial-cluster=m${port}=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
  ];
  return site.shared('restore', async () => {
    const snapshot = await site.snapshot();
    return offline(site, () => {
      rmSync(site.path('data'), { recursive: true });
      return etcdutlMs(site, ['snapshot', 'restore', snapshot, `--data-dir=${site.path('data')}`, ...member]);
    });
  });
}

export const etcdutlCommands: readonly Measure[] = [
  inspection('hashkv', 'hashRevision'),
  inspection('snapshot status', 'revision'),
  {
    name: 'etcdutl defrag',
    run: async (site) =>
      (await offline(site, () => etcdutlMs(site, ['defrag', `--data-dir=${site.path('data')}`]))).runMs,
  },
  { name: 'etcdutl snapshot restore', run: async (site) => (await restore(site)).runMs },
  {
    name: 'etcdutl snapshot restore, until the member serves',
    run: (site) => restore(site).then(({ runMs, startMs }) => runMs + startMs),
  },
];
