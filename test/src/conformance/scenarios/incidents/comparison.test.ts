import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ROWS } from './clients.ts';
import { regressions } from './comparison.ts';
import { INCIDENTS, type Outcome, requestsOf, titleOf } from './table.ts';

test('every incident notices a client that fails all requests on Quorate, and a third on Go etcd', () => {
  for (const incident of INCIDENTS) {
    for (const { name, copies = 1 } of ROWS) {
      const requests = copies * requestsOf(incident);
      const failing = (share: number): Outcome => ({
        requests,
        failed: Array(Math.floor(share * requests)).fill('timed out'),
        lost: [],
      });
      assert.equal(
        regressions(incident, name, failing(1), failing(1 / 3)).length,
        1,
        `${titleOf(incident)}: ${name}`,
      );
      assert.deepEqual(regressions(incident, name, failing(0), failing(0)), []);
    }
  }
});
