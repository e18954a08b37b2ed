import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conditionOf, type MemberFacts, Metrics } from '@quorate/admin';
import { flagTable } from '@quorate/server/internal';
import { allowedFlags, allowedUrl, metricsFilter } from './allowed.ts';
import { allowedExamination } from './allowed-facts.ts';

test('a URL keeps only its scheme, host and port', () => {
  for (const url of [
    'https://u:MARK@h:1',
    'https://MARK@MARK@h:1/MARK',
    'https://h:1?MARK',
    'https://h:1#MARK',
  ])
    assert.equal(allowedUrl(url), 'https://h:1');
  for (const url of [
    'http://MARK:1/MARK@h',
    'http://h/a@MARK',
    'http://h?a@MARK',
    'http://u:MARK',
    'unix:///MARK',
  ])
    assert.equal(allowedUrl(url), '(hidden)', url);
  assert.equal(allowedUrl('[::1]:2379'), '[::1]:2379');
});

test('no flag reveals a secret, a key or the credentials of a URL', () => {
  for (const { name, secret } of flagTable)
    for (const value of [
      'http://MARK,MARK:MARK@h/MARK',
      '/MARK/=1keys',
      ...(secret || /token|password|key/.test(name) ? ['MARK'] : []),
    ])
      assert.doesNotMatch(
        allowedFlags(['/MARK', `--${name}=${value}`, `-${name}`, value, '--MARK']).join(),
        /MARK/,
      );
  assert.deepEqual(allowedFlags(['etcd', '--enable-v2', '--election-timeout', '500', '--wal-dir', '/w']), [
    '--enable-v2=true',
    '--election-timeout=500',
    '--wal-dir=(hidden)',
  ]);
});

test('unknown labels are numbered alike on every page', () => {
  const filter = metricsFilter();
  const page =
    '# HELP a MARK\n# TYPE a gauge\na{le="+Inf",new="x\\",le=\\"MARK"} 1\na{reason="/MARK"} 2e+3\nb MARK\n';
  assert.equal(filter(page), '# TYPE a gauge\na{le="+Inf",new="hidden-1"} 1\na{reason="hidden-2"} 2e+3\n');
  assert.equal(filter('c{prefix="/MARK"} 0'), 'c{prefix="hidden-2"} 0\n');
});

test('the facts lose their free text, and keep their meaning', () => {
  const url = 'https://u:MARK@h:1/MARK';
  const error = 'MARK: tls: MARK';
  const absent: MemberFacts = { id: '', name: url, url, isLearner: false, error };
  const metrics = new Metrics('a{prefix="MARK"} 1');
  const present: MemberFacts = {
    ...absent,
    metrics,
    earlierMetrics: metrics,
    hashError: error,
    read: { error },
    statusErrors: [error, 'memberID:7 alarm:NOSPACE '],
    waiting: { state: 'joining', reason: error },
    commandLine: ['--initial-cluster-token=MARK'],
    openPorts: [{ kind: 'v3', url }],
  };
  const connection = { program: '/MARK', flags: { endpoints: url, user: 'MARK' } };
  const unchecked = [
    `a login at ${url}: MARK: no leader`,
    'the endpoint https://h:1/MARK, which is down: MARK',
  ];
  const allowed = allowedExamination(
    { facts: { members: [absent, present], nowMs: 0, connection }, unchecked },
    [url],
    metricsFilter(),
  );
  assert.doesNotMatch(JSON.stringify(allowed), /MARK/);
  assert.equal(allowed.unchecked[0], 'a login at https://h:1: no leader');
  assert.equal(conditionOf(allowed.facts, allowed.facts.members[0] as MemberFacts), 'tls-failure');
  assert.equal(allowed.facts.members[1]?.statusErrors?.[1], 'memberID:7 alarm:NOSPACE');
});
