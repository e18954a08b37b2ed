// A member that has lost files serves all that it had, or says what is lost, or refuses and names a command that works.
// TEST_ROUNDS is the number of losses drawn for each member; 300 tries them all. TEST_ONLY selects among them by name.

import assert from 'node:assert/strict';
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { FatalError, seededRandom } from '@quorate/base';
import { commitSeed, testDirectory } from '@quorate/base/testing';
import { TestMember } from '../../harness/member.ts';
import { isSelected, roundsOr } from '../../harness/settings.ts';
import { GO_ETCD, needs } from '../../harness/tools.ts';
import { utl } from '../../snapshot/tools.ts';
import { filesOf, type Image, lossesOf, readImage, STORE, writeImage } from './losses.ts';
import { type Contents, ORIGINS, Site } from './site.ts';

/** Tried in every run. */
const ALWAYS =
  /: (delete member\/snap|delete the .snap files|delete member\/snap and delete the WAL|revert the WAL and revert the store|empty the WAL and delete the side files)$/;

const SEED = commitSeed();
const random = seededRandom(SEED);

interface Moment {
  readonly image: Image;
  readonly contents: Contents;
}

async function moment(site: Site, last: () => Promise<void> = async () => {}): Promise<Moment> {
  let contents: Contents | undefined;
  await site.run(async () => {
    contents = await site.contents();
    await last();
  });
  return { image: readImage(site.subject.dataDir), contents: contents ?? assert.fail() };
}

/** The first of the losses that STORAGE.md lists as invisible: the WAL's end and the store, with no snapshot left beyond that end. */
function isInvisible(left: Image, now: Image, earlier: Image): boolean {
  const isKept = (name: string): boolean => left.get(name) === now.get(name);
  // `Site.age` takes its snapshots in the segment before the last, and does not fill that as a member would.
  const reachesSnapshots = filesOf(now, '.wal').slice(-2, -1).some(isKept);
  const laterSnapshots = filesOf(now, '.snap').filter((name) => !earlier.has(name) && !reachesSnapshots);
  return (
    filesOf(left, '.wal').length > 0 &&
    ![STORE, ...filesOf(now, '.wal').slice(-1), ...laterSnapshots].some(isKept)
  );
}

/** @returns whether the member must have everything again */
async function followAdvice(site: Site, advice: string): Promise<boolean> {
  if (site.peers.length > 0) {
    assert.match(advice, /member remove.*member add/);
    await site.enroll();
    return true;
  }
  const words = /"etcdutl (recover [^"]*)"/.exec(advice)?.[1]?.split(' ');
  if (words !== undefined)
    return /result is complete/.test(
      await utl(...words, '--backup', site.backup, '--accept-data-loss', '--yes'),
    );
  assert.match(advice, /"etcdutl snapshot restore"/);
  await site.restore();
  return false;
}

async function check(site: Site, left: Image, now: Moment, earlier: Moment): Promise<void> {
  const refusal = await site.start().catch((error: Error) => error);
  if (site.peers.length === 0 && ![...left.keys()].some((name) => name.includes('/'))) {
    assert.equal(refusal, undefined);
    assert.match(site.warnings.join(), /starting empty/);
    assert.deepEqual(await site.contents(), { v3: [], v2: [] });
    return site.write();
  }
  let isComplete = !site.warnings.some((text) => /lost its last entries|later writes are lost/.test(text));
  if (refusal !== undefined) {
    assert.ok(refusal instanceof FatalError && left !== now.image, refusal);
    await assert.rejects(site.start([site.subject]), FatalError, 'a refusal is repeated');
    const advice = refusal.message.split('. ', 2).join('. ');
    const reset = /"etcdutl (record [^"]* --reset)"/.exec(advice)?.[1]?.split(' ');
    if (reset !== undefined && site.peers.length === 0) {
      // The next start judges the other files. A second reset would fail, because the record is no longer damaged.
      await utl(...reset);
      return check(site, left, now, earlier);
    }
    isComplete = await followAdvice(site, advice);
    await site.start([site.subject]);
  }
  const found = await site.contents();
  if (site.peers.length > 0 || (isComplete && !isInvisible(left, now.image, earlier.image)))
    assert.deepEqual(found, now.contents);
  const least = refusal === undefined && left.get(STORE) === now.image.get(STORE) ? now : earlier;
  assert.deepEqual(
    least.contents.v3.filter((one) => !found.v3.includes(one)),
    [],
  );
  await site.write();
}

for (const [origin, begin] of Object.entries(ORIGINS)) {
  for (const age of ['young', 'old']) {
    test(
      `${origin}, ${age}: no loss of files is served in silence (TEST_SEED=${SEED})`,
      origin === 'imported' ? needs(GO_ETCD) : {},
      async (t) => {
        const site = new Site(await TestMember.create('m', 'ours', join(testDirectory(), 'm')));
        t.after(() => site.stop());
        await begin(site);
        if (age === 'old') await site.age().then(() => site.purge());
        const earlier = await moment(site, () => site.saveBackup());
        if (age === 'old') await site.age();
        const now = await moment(site);
        const { state } = site;
        const peers = site.peers.map(({ dataDir }) => [dataDir, readImage(dataDir)] as const);
        const losses = lossesOf(now.image, earlier.image);
        for (const { name, image } of losses) {
          const title = `${origin}, ${age}: ${name}`;
          const isDrawn = ALWAYS.test(title) || random.nextBelow(losses.length) < roundsOr(3);
          if (!isDrawn || !isSelected(title)) continue;
          for (const peer of peers) writeImage(...peer);
          writeImage(site.subject.dataDir, image);
          site.state = state;
          await t.test(title, () => check(site, image, now, earlier).finally(() => site.stop()));
        }
      },
    );
  }
}

test('a repair is not called complete if the segment after a full one was deleted with the store', async (t) => {
  const site = new Site(await TestMember.create('m', 'ours', join(testDirectory(), 'm')));
  t.after(() => site.stop());
  const { dataDir } = site.subject;
  await site.run(async () => {
    for (let count = 0; count < 70; count++) await site.subject.put('large', 'x'.repeat(1_000_000));
  });
  const walDir = join(dataDir, 'member/wal');
  const [, last = assert.fail()] = readdirSync(walDir).filter((name) => name.endsWith('.wal'));
  for (const path of [join(walDir, last), join(dataDir, 'member/snap')]) rmSync(path, { recursive: true });
  assert.match(
    await utl('recover', '--data-dir', dataDir, '--accept-data-loss', '--yes'),
    /INCOMPLETE.*segment is full/s,
  );
});
