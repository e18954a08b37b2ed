import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WitnessStatus } from '../../../contracts/witness.ts';
import { Exposition } from './exposition.ts';
import { addWitnessMetrics } from './witness-metrics.ts';

test('a member without a witness has none of its metrics', () => {
  const page = new Exposition();
  addWitnessMetrics(page, () => undefined);
  assert.equal(page.render(), '');
});

test('the metrics follow the status of the witness', () => {
  let status = { state: 'protected', isAlone: false } as WitnessStatus;
  const page = new Exposition();
  addWitnessMetrics(page, () => status);
  const nonZero = () => page.render().match(/^quorate.* [1-9].*/gm);
  assert.deepEqual(nonZero(), ['quorate_witness_state{state="protected"} 1']);
  const holder = { id: 0xabn, sinceMs: 1500 };
  status = { ...status, state: 'holder', isAlone: true, problem: 'unreachable', holder };
  assert.deepEqual(nonZero(), [
    'quorate_witness_alone 1',
    'quorate_witness_holder_since_timestamp_seconds{member="ab"} 1.5',
    'quorate_witness_problem{reason="unreachable"} 1',
    'quorate_witness_state{state="holder"} 1',
  ]);
});
