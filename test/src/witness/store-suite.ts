// The rules of the WitnessStore interface.
import assert from 'node:assert/strict';
import type { WitnessStore } from '@quorate/server/internal';

const WRITERS = 4;

/**
 * @param open returns a new store on the same objects each time, as each member has. There are no objects at first.
 * @param rounds how often writers race for each of the two conditions
 */
export async function checkWitnessStore(open: () => WitnessStore, rounds = 10): Promise<void> {
  const stores = Array.from({ length: WRITERS }, open);
  const [one, other] = stores as [WitnessStore, WitnessStore];
  try {
    await checkConditions(one, other);
    await checkSizes(one);
    await checkRaces(stores, rounds);
    one.close();
    await assert.rejects(one.read('record'), /closed/);
    await assert.rejects(one.write('closed', Buffer.from('closed'), undefined), /closed/);
    assert.equal(await other.read('closed'), undefined);
  } finally {
    for (const store of stores) store.close();
  }
}

/** The object as text, for comparisons. */
export async function textOf(
  store: WitnessStore,
  name: string,
): Promise<{ text: string; version: string } | undefined> {
  const found = await store.read(name);
  return found && { text: Buffer.from(found.bytes).toString(), version: found.version };
}

async function checkConditions(one: WitnessStore, other: WitnessStore): Promise<void> {
  assert.equal(await one.read('record'), undefined);
  const versions: (string | undefined)[] = [undefined];
  for (let round = 0; round < 4; round++) {
    const [writer, rival] = round % 2 === 0 ? [one, other] : [other, one];
    const text = `value ${round}`;
    const version = await writer.write('record', Buffer.from(text), versions.at(-1));
    assert.ok(!versions.includes(version), 'a write with the current version gives a new one');
    for (const [at, stale] of versions.entries())
      assert.equal(await rival.write('record', Buffer.from(`stale ${round} ${at}`), stale), undefined);
    assert.deepEqual(await textOf(rival, 'record'), { text, version });
    versions.push(version);
  }

  const current = versions.at(-1);
  for (const name of ['rec', 'record.1']) {
    assert.equal(
      await one.write(name, Buffer.from(`revived ${name}`), current),
      undefined,
      'a version does not match a missing object',
    );
    assert.equal(await one.read(name), undefined);
    assert.ok(await one.write(name, Buffer.from(name), undefined));
    assert.equal(await one.write(name, Buffer.from(`foreign ${name}`), current), undefined);
    assert.equal((await textOf(other, name))?.text, name);
  }
  assert.equal((await one.read('record'))?.version, current);
}

async function checkSizes(store: WitnessStore): Promise<void> {
  for (const size of [0, 4096, 4097, 300_000]) {
    const bytes = Buffer.from(Uint8Array.from({ length: size }, (_, at) => at));
    const version = await store.write(`size-${size}`, bytes, undefined);
    const found = await store.read(`size-${size}`);
    assert.ok(found, 'an empty or oversized object is not a missing one');
    assert.equal(found.version, version);
    assert.deepEqual(Buffer.from(found.bytes), size > 4096 ? Buffer.alloc(0) : bytes);
  }
}

async function checkRaces(stores: readonly WitnessStore[], rounds: number): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    const name = `race-${round}`;
    let version: string | undefined;
    for (const step of ['create', 'replace']) {
      const texts = stores.map((_, at) => `${step} ${round} by ${at}`);
      const results = await Promise.all(
        stores.map((store, at) => store.write(name, Buffer.from(texts[at]!), version)),
      );
      const winners = results.flatMap((result, at) =>
        result === undefined ? [] : [{ text: texts[at], version: result }],
      );
      assert.deepEqual(
        winners,
        [await textOf(stores[0]!, name)],
        `exactly one writer can ${step} the object`,
      );
      version = winners[0]?.version;
    }
  }
}
