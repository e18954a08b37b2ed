import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Metrics } from '@quorate/admin';
import { softwareLine } from './doctor.ts';

test('releases are listed from the oldest to the newest', () => {
  const members = ['0.10.0', '0.9.0'].map((release, at) => ({
    id: `${at}`,
    name: `m${at}`,
    isLearner: false,
    url: `http://m${at}`,
    metrics: new Metrics(
      `etcd_server_go_version{server_go_version="node20"} 1\nquorate_build_info{version="${release}"} 1`,
    ),
  }));
  assert.equal(
    softwareLine({
      members,
      nowMs: 0,
      connection: { program: 'etcdctl', flags: { endpoints: 'http://m0' } },
    }),
    'Software: Quorate 0.9.0 on m1; Quorate 0.10.0 on m0.',
  );
});
