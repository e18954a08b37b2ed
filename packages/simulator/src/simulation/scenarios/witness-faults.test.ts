// A pair with a sick member, a witness that misbehaves, or disks that went back in time.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { copyImage } from '../healing/copy-image.ts';
import type { SimNode } from '../sim-node.ts';
import { edited } from '../sim-witness.ts';
import { type Pair, runPair } from './pair.ts';

function editRecord({ witness }: Pair, changes: (fields: { registration: object }) => object): void {
  const name = witness.recordName!;
  const stored = witness.objects().get(name)!;
  witness.objects().set(
    name,
    edited(stored, `edited ${stored.version}`, (fields) => Object.assign(fields, changes(fields))),
  );
}

/** @returns the function that frees the space again */
function fillDisk({ disk }: SimNode): () => void {
  const space = disk.space.bind(disk);
  disk.space = (path) => ({ ...space(path), freeBytes: 12 * 1024 });
  return () => Object.assign(disk, { space });
}

/** An image of a stopped member's volume, which keeps the directory's identity. */
async function imageOf({ witness }: Pair, node: SimNode) {
  const image = await copyImage(node.image(), node);
  witness.volumes.set(image.disk, witness.directoryOf(node));
  return image;
}

for (const victim of ['first', 'second'] as const) {
  test(`the healthy member serves alone while the disk of the ${victim} member is full`, () =>
    runPair({}, async (pair) => {
      const [full, other] = victim === 'first' ? [pair.first, pair.second] : [pair.second, pair.first];
      const free = fillDisk(full);
      await pair.scenario.until('a full disk', 30_000, () => full.member?.fitness.sickness !== undefined);
      await pair.scenario.until('a holder', 1000, () => pair.statusOf(other)?.isAlone === true);
      await pair.expectWrite(other, 1000);
      assert.equal(full.member?.fitness.sickness?.othersServe, 'likely');
      free();
      await pair.untilProtected(30_000);
    }));
}

test('a holder whose disk fills too gives the record back', () =>
  runPair({}, async (pair) => {
    const { first, second, scenario, witness } = pair;
    const frees = [fillDisk(second)];
    await scenario.until('a holder', 30_000, () => witness.record?.holder === first.memberId);
    frees.push(fillDisk(first));
    await scenario.until('a free record', 30_000, () => witness.record?.holder === undefined);
    for (const free of frees) free();
  }));

test('a member that reaches neither its peer nor the witness sends its clients to the peer', () =>
  runPair({}, async (pair) => {
    pair.witness.cutOff.add(pair.second);
    const mend = pair.cutLink();
    await pair.scenario.sleep(3000);
    assert.equal(pair.second.member?.fitness.sickness?.othersServe, 'likely');
    mend();
  }));

for (const victim of ['first', 'second'] as const) {
  test(`the isolated ${victim} member does not expect to serve again while its call to the witness hangs`, () =>
    runPair({}, async (pair) => {
      const node = pair[victim];
      pair.witness.cutOff.add(node);
      const mend = pair.cutLink();
      await pair.scenario.until('a sick member', 10_000, () => node.member?.fitness.sickness !== undefined);
      assert.equal(pair.statusOf(node)?.problem, undefined, 'the call has not timed out yet');
      assert.equal(node.member?.fitness.sickness?.isEnding, false);
      mend();
    }));
}

test('a witness that takes longer than an election timeout to respond is still taken', () =>
  runPair({}, async (pair) => {
    const { first, second, witness, scenario } = pair;
    const open = witness.open.bind(witness);
    witness.open = (node, url) => {
      const store = open(node, url);
      return { ...store, read: (name) => scenario.sleep(1200).then(() => store.read(name)) };
    };
    pair.kill(second);
    pair.start(second);
    await pair.untilProtected(30_000);
    pair.kill(first);
    await pair.expectWrite(second, 6000);
    witness.open = open;
    pair.start(first);
  }));

test('a follower that can read the record but not write it stops calling the pair protected', () =>
  runPair({}, async (pair) => {
    const { first, second, witness, scenario } = pair;
    const open = witness.open.bind(witness);
    let isReadOnly = false;
    witness.open = (node, url) => {
      const store = open(node, url);
      const isRefused = () => isReadOnly && node === second;
      return {
        ...store,
        write: (...all) => (isRefused() ? Promise.reject(new Error('EROFS')) : store.write(...all)),
      };
    };
    pair.kill(second);
    pair.start(second);
    await pair.untilProtected();
    isReadOnly = true;
    await scenario.sleep(41_000);
    for (let left = 400; left > 0; left--) {
      assert.deepEqual(
        [pair.statusOf(first)?.state, pair.statusOf(second)?.state],
        ['unprotected', 'unprotected'],
      );
      await scenario.sleep(50);
    }
    assert.match(pair.statusOf(second)!.text, /EROFS/);
    isReadOnly = false;
    await pair.untilProtected();
  }));

test('a store that creates a missing object in spite of a condition is refused, also after a restart', () =>
  runPair({}, async (pair) => {
    const { second, witness, scenario } = pair;
    const open = witness.open.bind(witness);
    witness.open = (node, url) => {
      const store = open(node, url);
      return {
        ...store,
        write: (name, bytes, version) =>
          store.write(name, bytes, witness.objects().has(name) ? version : undefined),
      };
    };
    for (let starts = 0; starts < 2; starts++) {
      pair.kill(second);
      pair.start(second);
      await scenario.sleep(20_000);
      assert.equal(pair.statusOf(second)?.problem, 'ignores-conditions');
    }
    witness.open = open;
    pair.kill(second);
    assert.ok(witness.objects().delete(witness.recordName!.replace('.record', '.absent')));
    pair.start(second);
  }));

test('a member refuses a record that is older than one it has read, also after a restart', () =>
  runPair({}, async (pair) => {
    const { first, second, witness, scenario } = pair;
    const name = witness.recordName!;
    const earlier = witness.objects().get(name)!;
    const mend = pair.cutLink();
    await pair.expectWrite(first);
    await scenario.sleep(3000);
    pair.kill(first);
    pair.kill(second);
    witness.objects().set(name, earlier);
    pair.start(second);
    await pair.expectWaiting(second, { problem: 'outdated' });
    mend();
    pair.start(first);
    await pair.untilProtected();
  }));

test('a holder writes a reverted record again, before a peer that has missed its versions returns', () =>
  runPair({}, async (pair) => {
    const { first, second, witness, scenario } = pair;
    const name = witness.recordName!;
    const earlier = witness.objects().get(name)!;
    pair.kill(second);
    await pair.expectWrite(first);
    witness.objects().set(name, earlier);
    await scenario.until('a held record', 6000, () => witness.record?.holder === first.memberId);
    await pair.expectWrite(first, 20);
    pair.start(second);
  }));

test('a record that a member of 0.10 has written without a counter is taken', () =>
  runPair({}, async (pair) => {
    editRecord(pair, () => ({ counter: undefined }));
    pair.kill(pair.first);
    await pair.expectWrite(pair.second);
    pair.start(pair.first);
  }));

for (const [writer, mark] of [
  ['this release', { retiredBy: 'new' }],
  ['0.10', { counter: undefined }],
] as const) {
  test(`a holder stops within 6 s after ${writer} has retired its record`, () =>
    runPair({}, async (pair) => {
      const { first, second, scenario } = pair;
      pair.kill(second);
      await pair.expectWrite(first);
      editRecord(pair, ({ registration }) => ({ registration: { ...registration, id: 'new' }, ...mark }));
      await scenario.until('the end', 6000, () => pair.statusOf(first)?.isAlone === false);
      await pair.expectWaiting(first, { problem: 'retired' });
      assert.match(pair.statusOf(first)!.text, /this member may have the only copy/);
      pair.start(second);
      if ('retiredBy' in mark) pair.witness.objects().delete(pair.witness.recordName!);
      await pair.untilProtected();
    }));
}

test('two members that serve together report their retirement until a person deletes the record', () =>
  runPair({}, async (pair) => {
    const { first, second, scenario, witness } = pair;
    editRecord(pair, ({ registration }) => ({
      registration: { ...registration, id: 'new' },
      retiredBy: 'new',
    }));
    for (const restarts of [false, true]) {
      for (const node of restarts ? [first, second] : []) {
        pair.kill(node);
        pair.start(node);
      }
      await scenario.sleep(60_000);
      await pair.expectWrite(first);
      for (const node of [first, second]) {
        const { state, problem, text = '' } = pair.statusOf(node) ?? {};
        assert.deepEqual([state, problem], ['unprotected', 'retired']);
        assert.match(text, RegExp(`test copy.*delete ${witness.recordName}`));
      }
    }
    witness.objects().delete(witness.recordName!);
    await pair.untilProtected();
  }));

test('a retired pair registers again once its record is deleted, although the disk of its follower is full', () =>
  runPair({}, async (pair) => {
    const { first, second, scenario, witness } = pair;
    const free = fillDisk(second);
    await scenario.until('a holder', 30_000, () => witness.record?.holder === first.memberId);
    editRecord(pair, ({ registration }) => ({
      registration: { ...registration, id: 'new' },
      retiredBy: 'new',
    }));
    await scenario.until('the end', 6000, () => pair.statusOf(first)?.isAlone === false);
    witness.objects().delete(witness.recordName!);
    await scenario.until('a new record', 15_000, () => witness.record?.isRetired === false);
    await pair.expectWrite(first);
    free();
  }));

for (const isRestored of [true, false]) {
  test(`a holder stops for another cluster at its peer's URL only if that was restored from its data (${isRestored})`, () =>
    runPair({}, async (pair) => {
      const { first, second, scenario, witness } = pair;
      const { network } = scenario.world;
      witness.cutOff.add(second);
      // Only reports pass.
      network.delayMs = (_from, _to, type) => (type >= 0 ? Infinity : 0);
      await pair.expectWrite(first);
      assert.equal(pair.statusOf(first)?.isAlone, true);
      const { receiver } = second.member!;
      const report = receiver.report.bind(receiver);
      const { history } = report();
      const ancestors = [isRestored ? history!.id! : '1'.repeat(16)];
      const other = {
        kind: 'restored',
        id: '2'.repeat(16),
        origin: '2'.repeat(16),
        ancestors,
        beganMs: history!.beganMs + 1,
      } as const;
      receiver.report = (asker) =>
        asker ? { ...report(asker), clusterId: 7n, leaderId: 7n, history: other } : report();
      await scenario.sleep(5000);
      assert.equal(pair.statusOf(first)?.isAlone, !isRestored);
      receiver.report = report;
      network.delayMs = undefined;
    }));
}

test('a pair whose log has another entry at the floor waits, and leaves the record as it is', () =>
  runPair({}, async (pair) => {
    const { first, second, witness } = pair;
    for (const node of [first, second]) pair.kill(node);
    editRecord(pair, () => ({ floor: { index: witness.record!.floor, term: 1, revision: 1 } }));
    const name = witness.recordName!;
    const before = witness.objects().get(name);
    for (const node of [first, second]) pair.start(node);
    await pair.expectWaiting(first, { problem: 'writes-missing' });
    assert.equal(witness.objects().get(name), before);
    witness.objects().delete(name);
    await pair.untilProtected(20_000);
  }));

test('copies of both data directories wait too if the record shows later writes', () =>
  runPair({}, async (pair) => {
    const { first, second, witness } = pair;
    for (const node of [first, second]) pair.kill(node);
    editRecord(pair, () => ({ floor: { index: 1000, term: 2, revision: 900 } }));
    for (const node of [first, second]) {
      node.mount(await copyImage(node.image(), node));
      pair.start(node);
    }
    await pair.expectWaiting(first, { problem: 'writes-missing' });
    witness.objects().delete(witness.recordName!);
    await pair.untilProtected(20_000);
  }));

test('the peer of a retired holder names that member as the one to recover', () =>
  runPair({}, async (pair) => {
    const { first, second } = pair;
    const mend = pair.cutLink();
    await pair.expectWrite(first);
    editRecord(pair, ({ registration }) => ({
      registration: { ...registration, id: 'new' },
      retiredBy: 'new',
    }));
    await pair.expectWaiting(second, { problem: 'retired' });
    assert.match(
      pair.statusOf(second)!.text,
      new RegExp(`on the data of member ${first.memberId.toString(16)}`),
    );
    mend();
  }));

for (const readMs of [0, 3000]) {
  test(`the pair waits for the newer disk if neither log reaches the floor (first read: ${readMs} ms)`, () =>
    runPair({}, async (pair) => {
      const { first, second, witness, scenario } = pair;
      pair.kill(second);
      await pair.expectWrite(first);
      pair.kill(first);
      const old = await imageOf(pair, first);
      pair.start(first);
      for (let left = 30; left > 0; left--) await pair.expectWrite(first);
      await scenario.sleep(6000);
      pair.kill(first);
      const present = first.image();
      // Before a late read, the old disks would elect a leader, which the checkers take for a fault. So the floor is moved instead.
      if (readMs > 0) editRecord(pair, () => ({ floor: { index: 1000, term: 2, revision: 900 } }));
      else first.mount(old);
      const open = witness.open.bind(witness);
      witness.open = (node, url) => {
        const store = open(node, url);
        return { ...store, read: (name) => scenario.sleep(readMs).then(() => store.read(name)) };
      };
      for (const node of [first, second]) pair.start(node);
      for (const node of [first, second]) await pair.expectWaiting(node, { problem: 'writes-missing' });
      witness.open = open;
      for (const node of [first, second]) pair.kill(node);
      if (readMs > 0) witness.objects().delete(witness.recordName!);
      else first.mount(present);
      for (const node of [first, second]) pair.start(node);
      await pair.untilProtected(20_000);
    }));
}
