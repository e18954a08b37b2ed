import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseGoDuration } from '../../../packages/server/dist/config/go-values.js';
import { BlockCoverage } from './coverage.ts';

test('the coverage of a batch counts only new code, and is traced to the input that reached it', () => {
  const coverage = new BlockCoverage();
  try {
    for (const known of ['1h', 'x']) {
      parseGoDuration(known);
      assert.ok(coverage.learn(), `"${known}" reaches something`);
    }
    // Blocks have other shapes now that they have run unequally often.
    for (const known of ['1h', '1h', 'x', '1h']) parseGoDuration(known);
    assert.equal(coverage.takeNew().size, 0);

    for (const input of ['1h', '0', 'x']) parseGoDuration(input);
    const places = coverage.takeNew();
    assert.ok(places.size > 0);
    parseGoDuration('1h');
    assert.equal(coverage.takeOf(places.keys()).size, 0);
    parseGoDuration('0');
    const found = coverage.takeOf(places.keys());
    assert.deepEqual([...found.keys()].sort(), [...places.keys()].sort());

    coverage.know(found);
    parseGoDuration('0');
    for (const place of coverage.takeNew().keys()) assert.ok(!places.has(place), 'known from then on');
  } finally {
    coverage.stop();
  }
});
