// The small files in `member/` that an earlier release wrote keep their meaning.
import assert from 'node:assert/strict';
import { cpSync, existsSync } from 'node:fs';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { nodeDisk } from '@quorate/host';
import { TestCluster } from '../harness/cluster.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { needs, projectRoot, released, releasesSince } from '../harness/tools.ts';

for (const release of releasesSince('0.5')) {
  const etcd = released(release, 'bin/etcd');

  test(`member/forced and member/home of ${release} still protect the cluster`, needs(etcd), async (t) => {
    const cluster = new TestCluster(['--self-heal']);
    t.after(() => cluster.dispose());
    const [forced, other] = [await cluster.make('ours'), await cluster.make('ours')];
    for (const member of cluster.members) member.program = [process.execPath, etcd];
    const startForced = (): void => cluster.startMember(forced, 'new', [forced], ['--force-new-cluster']);
    cluster.startMember(forced, 'new', [forced]);
    await forced.healthy();
    await forced.put('key', 'kept');
    await forced.end('SIGTERM');
    startForced();
    await forced.healthy();
    await forced.call('cluster/member/add', { peerURLs: [other.peerURL] });
    cluster.startMember(other, 'existing');
    await other.healthy();
    await forced.end('SIGKILL');
    startForced();
    await forced.child.prints('would now remove the running member');
    await forced.ended();

    const copy = await cluster.make('ours');
    cpSync(forced.dataDir, copy.dataDir, { recursive: true });
    copy.start([
      `--name=${forced.name}`,
      `--initial-cluster=${forced.name}=${copy.peerURL},${other.name}=${other.peerURL}`,
      '--self-heal',
    ]);
    await copy.child.prints('this data directory is a copy');
    await copy.end('SIGKILL');

    forced.program = undefined;
    startForced();
    await forced.child.prints('has already acted on this member, and is ignored');
    await forced.healthy();
    assert.equal((await forced.members()).length, 2);
    assert.equal(await forced.get('key'), 'kept');
  });

  // Each build's own modules, because a real dispute takes a mixed cluster whose members differ.
  test(`member/go-disputes of ${release} names the same members`, needs(etcd), async (t) => {
    const directory = temporaryDirectory();
    t.after(directory.dispose);
    const open = async (checkout: string) => {
      const load = (path: string) => import(pathToFileURL(`${checkout}/packages/server/dist/${path}`).href);
      const { sideFile } = await load('datadir/side-files.js');
      const layer = existsSync(`${checkout}/packages/server/src/maintenance`) ? 'maintenance/' : '';
      const { GoDisputes } = await load(`${layer}corruption/go-disputes.js`);
      return new GoDisputes(sideFile(nodeDisk, { memberDir: directory.path }, 'go-disputes'), {
        warn: assert.fail,
      });
    };
    const ids = [0xabn, 2n ** 64n - 1n];
    const earlier = await open(released(release));
    for (const id of ids) await earlier.record(id, true);
    const current = await open(projectRoot);
    assert.deepEqual(
      [...ids, 1n].map((id) => current.has(id)),
      [true, true, false],
    );
  });
}
