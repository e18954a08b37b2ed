import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metrics } from '../metrics.ts';
import { checkBackups } from './backups.ts';

function findings(values: Record<string, number | string>): string[] {
  const lines = Object.entries(values).map(([name, value]) => `quorate_archive_${name} ${value}`);
  const member = {
    id: 'a',
    name: 'a',
    isLearner: false,
    url: 'http://a',
    metrics: new Metrics(lines.join('\n')),
  };
  const connection = { program: 'etcdctl', flags: { endpoints: 'http://a' } };
  return [...checkBackups({ members: [member], nowMs: 0, connection })].map(
    ({ severity, check, problem }) => `${severity} ${check}: ${problem}`,
  );
}

test('an archive is judged by its newest restorable point', () => {
  assert.deepEqual(findings({ restore_point_age_seconds: 1, failures_total: 9 }), []);
  assert.deepEqual(findings({ restore_point_age_seconds: '+Inf', lag_seconds: 2 }), [], 'the first base');
  assert.match(
    String(findings({ restore_point_age_seconds: '+Inf', failures_total: 1 })),
    /^critical archive: Nothing/,
  );
  assert.match(
    String(findings({ restore_point_age_seconds: '+Inf', lag_seconds: 40 })),
    /^critical archive: Nothing/,
  );
  assert.match(
    String(findings({ restore_point_age_seconds: 600, failures_total: 1 })),
    /^warning archive: .* 10 min old/,
  );
  assert.match(
    String(findings({ restore_point_age_seconds: 90, lag_seconds: 90 })),
    /^warning archive: .* 90 s old/,
  );
});

test('a second cluster in the archive is reported', () => {
  assert.match(String(findings({ other_clusters: 1 })), /^warning archive-shared/);
});
