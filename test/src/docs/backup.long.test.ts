// Runs the commands of each backup guide in a shell of its own, on free ports, and compares what they print.
import assert from 'node:assert/strict';
import { readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePort, projectRoot, temporaryDirectory } from '../harness/process.ts';
import { GO_ETCD, hasGoEtcd } from '../harness/tools.ts';
import { consoleExamples } from './console-blocks.ts';
import { quote, Shell } from './shell.ts';

/** Where the pages say that they run. */
const SHOWN_DIRECTORY = '/srv/quorate';

const SET_UP = `export PATH=${quote(`${join(projectRoot, 'bin')}:${dirname(process.execPath)}`)}:$PATH
  export ETCDCTL_ENDPOINTS=http://127.0.0.1:2379
  healthy() { until etcdctl endpoint health >/dev/null 2>&1; do sleep 0.1; done; }
  archived() { until etcdutl archive list $archive -w json 2>&1 | grep -q "\\"lastRevision\\":$1}"; do sleep 0.5; done; }
  member() {
    etcd --name $1 --{listen,advertise}-client-urls=$2 --{listen,initial-advertise}-peer-urls=$3 --archive-url $archive \\
      --initial-cluster m1=http://127.0.0.1:12380,m2=http://127.0.0.1:22380,m3=http://127.0.0.1:32380 2>>members.log &
  }
  cluster() {
    member m1 http://127.0.0.1:2379 http://127.0.0.1:12380
    member m2 http://127.0.0.1:22379 http://127.0.0.1:22380
    member m3 http://127.0.0.1:32379 http://127.0.0.1:32380
    healthy
  }
  solo() { etcd --name solo --archive-url $archive 2>>members.log & healthy; }`;

/** Makes a member without flags use the test's ports in place of the default ones. */
const USE_TEST_PORTS =
  'export ETCD_{LISTEN,ADVERTISE}_CLIENT_URLS=http://127.0.0.1:2379 ETCD_LISTEN_PEER_URLS=http://127.0.0.1:2380';

/** What a page leaves out or says in words, by the start of the command that follows it, in the page's order. */
type Omitted = readonly (readonly [command: string, steps: string])[];

const PAGES: Record<string, Omitted> = {
  'BACKUP.md': [
    ['etcd --data-dir live', USE_TEST_PORTS],
    ['etcdutl snapshot status backups/', 'until ls backups/*.db; do sleep 0.1; done'],
  ],
  'UNDO.md': [
    ['etcdctl put /app/color', 'cluster; archived 1'],
    ['etcdctl del --prefix', 'archived 3'],
    ['etcdctl undo', 'archived 5'],
    ['before=', 'archived 6'],
    ['etcdctl undo', 'archived 8'],
  ],
  'RESTORE.md': [
    ['etcdctl put /app/color', 'cluster; archived 1'],
    ['etcdutl archive restore', 'archived 3; kill -9 $(jobs -p); wait; rm -r m?.etcd'],
    ['etcdctl get', 'cluster'],
    ['etcdutl archive restore', `archived 1000000003; kill $(jobs -p); wait; ${USE_TEST_PORTS}`],
    [
      'etcdutl archive restore',
      `kill $(jobs -p); wait; archive=file://$PWD/other-archive
      solo; archived 1; etcdctl put /app/color red; archived 2; kill -9 $!; wait; rm -r solo.etcd
      solo; archived 1; kill $!; wait`,
    ],
    [
      'etcdutl snapshot restore backup.db',
      `etcd --data-dir live 2>etcd.log & healthy
      etcdctl put planet mars; etcdctl set /moon luna; etcdctl snapshot save backup.db; kill $!; wait`,
    ],
  ],
};

/** The archive's commands print times, log positions and random IDs. */
function comparable(text: string): string {
  return text
    .replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, 'TIME')
    .replace(/\(index \d+\)/g, '(index N)')
    .replace(/span \d+-[0-9a-f]{8}\b/g, 'span SPAN')
    .replace(/\(cluster \w+, history \w+\)/g, '(cluster ID, history ID)')
    .trim();
}

async function checkPage(t: TestContext, page: string, omitted: Omitted): Promise<void> {
  const examples = consoleExamples(readFileSync(join(projectRoot, 'docs', page), 'utf8'));
  const directory = temporaryDirectory();
  const replacements: [shown: string, real: string][] = [[SHOWN_DIRECTORY, realpathSync(directory.path)]];
  for (const port of [2379, 2380, 12380, 22379, 22380, 32379, 32380])
    replacements.push([`127.0.0.1:${port}`, `127.0.0.1:${await freePort()}`]);
  const replace = (text: string, pairs: [string, string][]): string =>
    text.replace(
      new RegExp(`(${pairs.map(([from]) => from).join('|')})\\b`, 'g'),
      (found) => new Map(pairs).get(found) ?? found,
    );
  const shell = new Shell(directory.path);
  t.after(() => shell.end().then(directory.dispose));
  const run = async (command: string): Promise<string> =>
    replace(
      await shell.run(replace(command, replacements)),
      replacements.map(([shown, real]) => [real, shown]),
    );

  await run(SET_UP);
  const pending = [...omitted];
  for (const { command, output } of examples) {
    const [next] = pending;
    if (next !== undefined && command.startsWith(next[0])) {
      await run(next[1]);
      pending.shift();
    }
    if (!hasGoEtcd && command.includes(GO_ETCD)) {
      t.diagnostic(`skipped, because Go etcd is not installed: ${command}`);
      continue;
    }
    assert.equal(comparable(await run(command)), comparable(output), command);
    if (command.endsWith('&')) await run('healthy');
  }
  assert.deepEqual(pending, []);
}

for (const [page, omitted] of Object.entries(PAGES))
  test(`the commands of ${page} print what it shows`, { timeout: 180_000 }, (t) =>
    checkPage(t, page, omitted),
  );
