// What only a cluster of several members stores.
import assert from 'node:assert/strict';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { eventually } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import type { TestMember } from '../../harness/member.ts';
import { NEWER_GO_ETCD } from '../../harness/tools.ts';
import { contentsOf } from '../contents.ts';
import type { Recorder } from './recorder.ts';

/** A member that has refused a second --force-new-cluster, and the member that was added after the first. */
export async function recordForced(recorder: Recorder): Promise<void> {
  const [forced, added] = [await recorder.socketMember('forced'), await recorder.socketMember('added')];
  const startForced = (): void => forced.startWith([forced], 'new', '--self-heal', '--force-new-cluster');
  forced.startWith([forced], 'new', '--self-heal');
  await forced.healthy();
  await forced.put('key', 'kept');
  await forced.end('SIGTERM');
  startForced();
  await forced.healthy();
  await forced.call('cluster/member/add', { peerURLs: [added.peerURL] });
  added.startWith([forced, added], 'existing', '--self-heal');
  await added.healthy();
  recorder.expect('forced', await contentsOf(forced, recorder.release));
  await forced.end('SIGKILL');
  startForced();
  await forced.child.prints('would now remove the running member');
  await forced.ended();
  await added.end('SIGKILL');
  for (const { dataDir, name } of [forced, added]) recorder.keep(dataDir, name);
}

/** A member that has recorded the release of its Go learner. */
export async function recordGoRelease(recorder: Recorder): Promise<void> {
  const [ours, go] = [await recorder.socketMember('beside-go'), await recorder.socketMember('go')];
  ours.startWith([ours], 'new');
  await ours.healthy();
  await ours.call('cluster/member/add', { peerURLs: [go.peerURL], isLearner: true });
  go.program = [NEWER_GO_ETCD];
  go.startWith([ours, go], 'existing');
  await ours.child.prints('"release":"3.');
  await ours.put('key', 'kept');
  recorder.expect('beside-go', await contentsOf(ours, recorder.release));
  await go.end('SIGKILL');
  await ours.end('SIGTERM');
  recorder.keep(ours.dataDir, 'beside-go');
}

/** Through the release's own modules, because a real dispute takes a mixed cluster whose members differ. */
export async function recordGoDisputes(recorder: Recorder): Promise<void> {
  const server = 'packages/server/dist';
  const layer = existsSync(join(recorder.checkout, server, 'maintenance')) ? 'maintenance/' : '';
  const { GoDisputes } = await recorder.load(`${server}/${layer}corruption/go-disputes.js`);
  const place: unknown[] = [];
  if (existsSync(join(recorder.checkout, server, 'datadir/side-files.js'))) {
    const { sideFile } = await recorder.load(`${server}/datadir/side-files.js`);
    place.push(sideFile(nodeDisk, { memberDir: recorder.output }, 'go-disputes'));
  } else {
    const { migrateRecord } = await recorder.load(`${server}/datadir/record.js`);
    const memberDir = join(recorder.output, 'disputes');
    mkdirSync(memberDir);
    migrateRecord(nodeDisk, { memberDir });
    place.push(nodeDisk, { memberDir });
  }
  const disputes = new GoDisputes(...place, { warn: assert.fail });
  const ids = [0xabn, 2n ** 64n - 1n];
  for (const id of ids) await disputes.record(id, true);
  recorder.expect('go-disputes', ids.map(String));
}

const metricsOf = async ({ clientURL }: TestMember): Promise<string> =>
  (await fetch(`${clientURL}/metrics`)).text();

/** A pair with a witness, whose holder took a write alone before it was killed too. */
export async function recordPair(recorder: Recorder): Promise<void> {
  const pair = [await recorder.socketMember('holder'), await recorder.socketMember('behind')] as const;
  const [holder, behind] = pair;
  const witness = join(recorder.work, 'witness');
  mkdirSync(witness);
  for (const member of pair)
    member.startWith(pair, 'new', `--witness-url=${pathToFileURL(witness)}`, '--snapshot-count=5');
  await eventually('the pair to be protected', 60_000, async () => {
    for (const member of pair)
      assert.match(await metricsOf(member), /^quorate_witness_state\{state="protected"\} 1$/m);
    return true;
  });
  for (let at = 0; at < 10; at++) await holder.put('together', `${at}`);
  await behind.end('SIGKILL');
  await eventually('a write', 60_000, () => holder.put('alone', 'yes').then(() => true));
  recorder.expect('holder', await contentsOf(holder, recorder.release));
  const [, id, seconds] =
    /^quorate_witness_holder_since\w+\{member="(\w+)"\} (.*)$/m.exec(await metricsOf(holder)) ?? [];
  recorder.expect('witness', { id, since: new Date(Math.round(Number(seconds) * 1000)).toISOString() });
  await holder.end('SIGKILL');
  for (const name of ['holder', 'behind', 'witness']) recorder.keep(name, name);
}
