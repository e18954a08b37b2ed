import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AUDIT_LEVELS, describeFeatures, EVERY_PAIR, parseFeatures, SWITCHES } from './features.ts';

test('the runs for a release combine any two features in all their settings', () => {
  for (const one of [...SWITCHES, 'audit'] as const) {
    for (const other of SWITCHES.filter((name) => name !== one)) {
      const met = new Set(EVERY_PAIR.map((features) => `${features[one]} ${features[other]}`));
      assert.equal(met.size, 2 * (one === 'audit' ? AUDIT_LEVELS.length : 2), `${one} and ${other}`);
    }
  }
});

test('the printed features select the same run, and an unknown one is refused', () => {
  for (const features of EVERY_PAIR) assert.deepEqual(parseFeatures(describeFeatures(features)), features);
  for (const text of ['tsl', 'tls,audit=most', '']) assert.equal(parseFeatures(text), undefined);
});
