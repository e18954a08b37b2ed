import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nameOf } from '../../../bench/dist/growth/dimension.js';
import { dimensions } from '../../../bench/dist/workloads/growth.js';
import { methods } from '../../../packages/server/dist/api/dispatch/methods.js';
import { v2Routes } from '../../../packages/server/dist/api/dispatch/v2-routes.js';

test('the growth benchmark has a case for every v3 and v2 method', () => {
  const covered = dimensions.flatMap(({ cases }) => cases.map(({ method }) => method.replace('/*', '')));
  const v3 = Object.values(methods).flatMap((rows) => Object.values(rows).map(({ codec }) => nameOf(codec)));
  const v2 = v2Routes.flatMap((route) =>
    [...route.methods, ...(route.childMethods ?? [])].map((method) => `${method} ${route.path}`),
  );
  assert.deepEqual(new Set(covered), new Set([...v3, ...v2]));
});
