// Runs the commands of each backup guide in a shell of its own, on free ports, and compares what they print.
import assert from 'node:assert/strict';
import { readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { freePort, projectRoot, temporaryDirectory } from '../harness/process.ts';
import { GO_ETCD, hasGoEtcd } from '../harness/tools.ts';
import { consoleExamples, type Example, sectionOf } from './console-blocks.ts';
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

/** Commands whose output is checked like a page's, although the page only describes them. */
function unlisted(transcript: string): Example[] {
  return consoleExamples(`\`\`\`console${transcript}\`\`\``);
}

const UNDO_BY_TIME = unlisted(`
$ before=$(date -u +%FT%T.%3NZ)
$ etcdctl put /app/size 14
OK
$ etcdctl del /app/color
1
$ etcdctl undo /app/ --archive-url $archive --time $before --yes
At 2026-12-25T14:03:00.000Z the revision was 6.
2 changes followed.
To undo only revision 7, which overwrote "/app/size":
  $ ETCDCTL_ENDPOINTS=http://127.0.0.1:2379 etcdctl undo --archive-url file:///srv/quorate/archive --rev 6 /app/
To undo only revision 8, which deleted "/app/color":
  $ ETCDCTL_ENDPOINTS=http://127.0.0.1:2379 etcdctl undo --archive-url file:///srv/quorate/archive --rev 7 /app/
To take 2 keys back to revision 6, and lose the good writes since then too:
  $ ETCDCTL_ENDPOINTS=http://127.0.0.1:2379 etcdctl undo --archive-url file:///srv/quorate/archive --rev 6 --overwrite /app/
Error: nothing was changed, because undo cannot tell which change was the mistake
$ etcdctl undo /app/ --archive-url $archive --rev 7 --yes
Undoing revision 8.
+ /app/color
    + blue
1 to create, 0 to update, 0 to delete.
Wrote 1 change, up to revision 9.
`);

const RESTORE_THE_OTHERS = unlisted(`
$ etcdutl snapshot restore newest.db --name m2 --data-dir m2.etcd \\
    --initial-advertise-peer-urls http://127.0.0.1:22380 --initial-cluster $peers 2>>restore.log
$ etcdutl snapshot restore newest.db --name m3 --data-dir m3.etcd \\
    --initial-advertise-peer-urls http://127.0.0.1:32380 --initial-cluster $peers 2>>restore.log
$ etcdctl get --prefix /app/ -w fields | grep -E '"(Revision|Value)"'
"Revision" : 1000000009
"Value" : "blue"
"Value" : "14"
`);

const READ_FROM_GO_ETCD = unlisted(`
$ /usr/bin/etcd --data-dir go.etcd 2>go.log &
$ /usr/bin/etcdctl get /app/color --print-value-only
blue
`);

const BUMP_AND_COPY = unlisted(`
$ etcdutl snapshot restore backup.db --data-dir restored 2>restore.log
$ etcd --data-dir restored 2>etcd.log &
$ etcdctl get planet -w fields | grep -E '"(Revision|Value)"'
"Revision" : 1000000002
"Value" : "mars"
$ ETCDCTL_API=2 etcdctl get /moon
luna
$ kill $!; wait
$ ETCDCTL_API=2 etcdctl backup --with-v3 --data-dir restored --backup-dir copy 2>/dev/null
$ etcd --data-dir copy --force-new-cluster 2>etcd.log &
$ etcdctl get planet --print-value-only
mars
$ ETCDCTL_API=2 etcdctl get /moon
luna
`);

/** The page's commands, and after each section those given for it. runbooks.long.test.ts runs the commands that name a host. */
function examplesOf(page: string, after: Record<string, readonly Example[]>): Example[] {
  const text = readFileSync(join(projectRoot, 'docs', page), 'utf8');
  for (const heading of Object.keys(after)) assert.notEqual(sectionOf(text, heading), '', heading);
  return text
    .split(/^## /m)
    .flatMap((section) => [...consoleExamples(section), ...(after[section.split('\n')[0] ?? ''] ?? [])])
    .filter(({ host }) => host === undefined);
}

interface Page {
  readonly examples: readonly Example[];
  readonly omitted: Omitted;
}

const PAGES: Record<string, Page> = {
  'BACKUP.md': {
    examples: examplesOf('BACKUP.md', { Snapshots: BUMP_AND_COPY }),
    omitted: [
      ['etcd --data-dir live', USE_TEST_PORTS],
      ['etcdutl snapshot status backups/', 'until ls backups/*.db; do sleep 0.1; done'],
      ['etcdutl snapshot restore', 'kill $!; wait'],
    ],
  },
  'RESTORE.md': {
    examples: examplesOf('RESTORE.md', {
      'Undo a bad write': UNDO_BY_TIME,
      'Restore a snapshot': RESTORE_THE_OTHERS,
      'Move to Go etcd': READ_FROM_GO_ETCD,
    }),
    omitted: [
      [
        'etcdctl undo',
        `cluster; archived 1; etcdctl put /app/color blue; etcdctl put /app/size 10; archived 3
        etcdctl del --prefix /app/; etcdctl put /app/size 12; etcdctl compact 5 || exit; archived 5`,
      ],
      ['before=', 'archived 6'],
      ['etcdctl undo', 'archived 8'],
      ['etcdutl archive restore', 'archived 9; kill -9 $(jobs -p); wait; rm -r m?.etcd'],
      ['etcdctl get', 'cluster'],
      ['etcdutl archive restore', `archived 1000000009; kill $(jobs -p); wait; ${USE_TEST_PORTS}`],
      [
        'etcdutl archive restore',
        `kill $(jobs -p); wait; archive=file://$PWD/other-archive
        solo; archived 1; etcdctl put /app/color red; archived 2; kill -9 $!; wait; rm -r solo.etcd
        archive=file://$PWD/bare-mount-point solo; kill $!; wait
        solo; archived 1; kill $!; wait`,
      ],
    ],
  },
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

async function checkPage(t: TestContext, { examples, omitted }: Page): Promise<void> {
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

for (const [name, page] of Object.entries(PAGES))
  test(`the commands of ${name} print what it shows`, { timeout: 180_000 }, (t) => checkPage(t, page));
