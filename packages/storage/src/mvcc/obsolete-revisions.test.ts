import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { DroppedRevisions, KeyIndex } from './key-index.ts';
import { ObsoleteRevisions } from './obsolete-revisions.ts';
import { none } from './slot-table.ts';
import { bytes } from './testing/fixtures.ts';

const KEYS = 24;

for (const passes of [1, 4]) {
  test(`exactly the obsolete revisions go, in ${passes} ascending runs at most and beside writes`, () => {
    const random = seededRandom(passes);
    const index = new KeyIndex(random);
    const stored: { key: number; main: number; subMark: number }[] = [];
    let main = 2 ** 32 - 1000;
    let revision = main;
    const write = (): void => {
      main++;
      for (let sub = 0; sub < 3; sub++) {
        const key = random.nextBelow(1 + random.nextBelow(KEYS));
        const slot = index.find(bytes(`${key}`));
        const deletes = slot !== none && !index.slots.isDead(slot) && random.nextBelow(3) === 0;
        if (deletes) index.tombstone(slot, main, sub);
        else index.put(bytes(`${key}`), main, sub);
        stored.push({ key, main, subMark: 2 * sub + Number(deletes) });
      }
    };
    for (let round = 0; round < 60; round++) {
      for (let n = 0; n < 20; n++) write();
      revision += 1 + random.nextBelow(main - revision);
      const expected = new Set(
        stored.filter(
          (one, at) =>
            (one.subMark % 2 === 1 && one.main < revision) ||
            stored.slice(at + 1).some((later) => later.key === one.key && later.main <= revision),
        ),
      );
      const obsolete = new ObsoleteRevisions(index, revision, KEYS / passes);
      const dropped = new DroppedRevisions();
      while (!obsolete.isDone) {
        obsolete.step(dropped);
        if (random.nextBelow(10) === 0) write();
      }
      let [runs, previous] = [1, 0];
      for (const [n, droppedMain] of dropped.mains.entries()) {
        const at = stored.findIndex((one) => one.main === droppedMain && one.subMark === dropped.subMarks[n]);
        const oldest = stored.find(({ key }) => key === stored[at]?.key);
        assert.equal(stored.splice(at, 1)[0], oldest, 'a key loses its oldest revision');
        assert.ok(oldest !== undefined && expected.delete(oldest));
        if (at < previous) runs++;
        previous = at;
      }
      assert.equal(expected.size, 0);
      assert.ok(runs <= passes, `${runs} runs`);
    }
  });
}
