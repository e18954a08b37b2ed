import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { NameColumn, NO_ROW } from './column.ts';
import { Deadlines, NEVER } from './deadlines.ts';
import { RowIndex } from './row-index.ts';

test('a row index behaves as a map, and reuses its rows', () => {
  const random = seededRandom(1);
  const index = new RowIndex(2);
  const model = new Map<number, number>();
  let peak = 0;
  for (let step = 0; step < 60_000; step++) {
    const number = random.nextBelow(20_000);
    const key = Int32Array.of(-(number % 100), Math.floor(number / 100) << 24);
    const row = index.find(key);
    assert.equal(row, model.get(number) ?? NO_ROW);
    if (model.delete(number)) index.delete(row);
    else model.set(number, index.add(key));
    peak = Math.max(peak, model.size);
  }
  const used = new Set(model.values());
  assert.deepEqual([index.size, used.size, index.end], [model.size, model.size, peak]);
  for (let row = 0; row < index.end; row++) assert.equal(index.isUsed(row), used.has(row));
});

test('deadlines find the first earliest row, and a copy is independent', () => {
  const random = seededRandom(2);
  let deadlines = new Deadlines();
  const model = Array<number>(300).fill(NEVER);
  const stride = 37;
  for (let step = 0; step < 3000; step++) {
    const at = step % 3 === 0 ? model.indexOf(Math.min(...model)) : random.nextBelow(model.length);
    model[at] = random.nextBelow(4) === 0 ? NEVER : random.nextBelow(100);
    deadlines.set(at * stride, model[at]!);
    if (step % 100 === 0) {
      const original = deadlines;
      deadlines = original.copy();
      original.set(at * stride, -1);
    }
    const [limit, earliest] = [random.nextBelow(100), Math.min(...model)];
    assert.equal(deadlines.earliest(limit), earliest > limit ? NO_ROW : model.indexOf(earliest) * stride);
  }
});

test('a name column behaves as an array', () => {
  const random = seededRandom(3);
  const names = new NameColumn();
  const model = Array<string | undefined>(6).fill(undefined);
  for (let step = 0; step < 1000; step++) {
    const row = random.nextBelow(model.length);
    model[row] = ['', 'a', 'b', 'c'][random.nextBelow(5)];
    names.set(row, model[row]);
    assert.deepEqual(
      model.map((_, at) => names.get(at)),
      model,
    );
  }
});
