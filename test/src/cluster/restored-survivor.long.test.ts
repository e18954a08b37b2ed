// One member of three is restored and an empty one joins it, while the third still has newer writes.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { eventually, type TestMember } from '../harness/cluster.ts';
import { command } from '../harness/process.ts';
import { utl } from '../snapshot/tools.ts';
import { JOINED, logs, READY, setUp } from './healing-cluster.ts';

const run = promisify(execFile);
const ctl = (url: string, ...args: string[]) =>
  run(process.execPath, [command('etcdctl'), '--endpoints', url, ...args]);
const doctorSays = (url: string, expected: RegExp) =>
  eventually(`doctor to report ${expected}`, 60_000, async () => {
    assert.match((await ctl(url, 'doctor').catch((failure: { stdout: string }) => failure)).stdout, expected);
    return true;
  });

// With one founder, the restored cluster has the ID of the old one.
for (const [founders, choice] of [
  [3, 'mv'],
  [1, 'etcdutl recover'],
] as const) {
  test(`the survivor of a cluster founded by ${founders} keeps its data until a person runs "${choice}"`, async (t) => {
    const { cluster, directory, start, wipe } = await setUp(t, ['ours', 'ours', 'ours']);
    const [a, b, c] = cluster.members as [TestMember, TestMember, TestMember];
    const alone = `--initial-cluster=${a.name}=${a.peerURL}`;
    const token = '--initial-cluster-token=minority';
    start(a, token, ...(founders === 1 ? [alone] : []));
    for (const member of [b, c]) start(member, token);
    for (const member of [b, c]) await logs(member, founders === 1 ? JOINED : READY);
    const backup = join(directory.path, 'backup.db');
    await ctl(c.clientURL, 'snapshot', 'save', backup);
    await c.put('newer', 'acknowledged');
    await c.end('SIGTERM');
    await Promise.all([wipe(a), wipe(b)]);
    const place = [
      `--name=${a.name}`,
      `--data-dir=${a.dataDir}`,
      `--initial-advertise-peer-urls=${a.peerURL}`,
    ];
    await utl('snapshot', 'restore', backup, ...place, alone, token);
    for (const member of [a, b]) start(member);
    await logs(b, JOINED);

    for (const selfHeal of [false, true]) {
      start(c, `--self-heal=${selfHeal}`);
      await logs(c, 'This member keeps its data');
      await doctorSays(
        a.clientURL,
        new RegExp(`CRITICAL: .* restored from a backup without\\s+${c.peerURL}`),
      );
      if (selfHeal) await doctorSays(c.peerURL, /restored\s+minority/);
      await b.put('restored', 'serves');
      assert.ok(c.running);
      await c.end('SIGTERM');
      assert.deepEqual(readdirSync(c.dataDir), ['member']);
    }

    const words = new RegExp(`run \\\\"(${choice} [^\\\\]*)`).exec(c.log)![1]!.split(' ').slice(1);
    if (choice === 'mv') await run('mv', words);
    else {
      await Promise.all([wipe(a), wipe(b)]);
      await utl(...words, '--yes');
      start(b);
    }
    start(c);
    await logs(choice === 'mv' ? c : b, JOINED);
    assert.equal(await b.get('newer'), choice === 'mv' ? undefined : 'acknowledged');
  });
}
