import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberApi } from '../../contracts/member-api.ts';
import { fitnessOf } from '../../contracts/testing/stand-ins.ts';
import { checkHealth, livezChecks } from './health.ts';
import type { Metrics } from './metrics.ts';
import { StartPages } from './start-pages.ts';

test('every liveness probe fails exactly while a member needs a restart', async () => {
  for (const needsRestart of [false, true]) {
    const fitness = fitnessOf({ hasLostFiles: true, needsRestart });
    const member = { fitness, alarms: () => [], isStopping: () => false } as unknown as MemberApi;
    const failures = await Promise.all(livezChecks(member).map((check) => check.run()));
    assert.equal(
      failures.some((reason) => reason !== undefined),
      needsRestart,
    );
    const { healthy } = await checkHealth(member, { serializable: true, exclude: new Set() });
    assert.equal(healthy, !needsRestart);
    const response = { statusCode: 0, setHeader() {}, end() {} };
    const pages = Object.assign(new StartPages({} as Metrics), { needsRestart });
    pages.handler({ url: '/livez' } as never, response as never);
    assert.equal(response.statusCode, needsRestart ? 503 : 200);
  }
});
