import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { runCommand } from '../conformance/run-command.ts';
import { TestCluster } from '../harness/cluster.ts';
import { LOGS_PER_DAY, oldSpan, writeOldSpan } from '../harness/old-archive.ts';
import { command } from '../harness/process.ts';
import { archived, run, scratch } from './tools.ts';

test('the commands read an archive whose names do not fit in their heap', async (t) => {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const directory = scratch(t);
  const url = pathToFileURL(directory).href;
  const member = await cluster.make('ours');
  cluster.startMember(member, 'new', [member], [`--archive-url=${url}`]);
  await cluster.healthy();
  await archived(url, member);
  const endpoint = `--endpoints=${member.clientURL}`;
  for (const value of ['right', 'wrong']) await run('etcdctl', [endpoint, 'put', 'key', value]);
  await archived(url, member);
  writeOldSpan(directory, oldSpan(7n, 2));

  const output = async (name: 'etcdctl' | 'etcdutl', ...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await runCommand(process.execPath, [
      '--max-old-space-size=40',
      command(name),
      ...args,
    ]);
    assert.equal(code, 0, stderr);
    assert.doesNotMatch(stdout + stderr, /Listing/, 'a pipe gets no progress');
    return stdout;
  };
  const rows = (await output('etcdutl', 'archive', 'list', url, '-w', 'json')).trim().split('\n');
  assert.deepEqual(
    rows.map((row) => JSON.parse(row).lastRevision),
    [2 * LOGS_PER_DAY + 1, 3],
  );
  const file = join(scratch(t), 'snapshot.db');
  assert.match(
    await output('etcdutl', 'archive', 'restore', url, '--span=1', `--output=${file}`),
    /^Restoring revision 3 /,
  );
  assert.match(
    await output('etcdctl', endpoint, 'undo', 'key', '--rev=2', '--dry-run', `--archive-url=${url}`),
    /right/,
  );
});
