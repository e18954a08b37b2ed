import assert from 'node:assert/strict';
import { test } from 'node:test';
import { statusOf } from './status.ts';

function reasonOf(peerReport: { problem?: string } | undefined, isRead = true): string {
  const client = { recordName: 'h.record', seen: isRead ? {} : undefined };
  const view = { peer: 2n, problem: 'unregistered', peerReport, client, watch: {}, facts: {} };
  return statusOf(view as never, { isAlone: false, isHolder: false, isPeerHolder: false }).reason ?? '';
}

test('a member without a current record says what keeps the pair from registering', () => {
  assert.match(
    reasonOf({ problem: 'unreachable' }),
    /no current record.* member 2 .*\(unreachable\); see its log$/,
  );
  assert.match(reasonOf(undefined), /no current record.* member 2 .*--witness-url.* release/);
  for (const report of [{}, { problem: 'unregistered' }])
    assert.equal(reasonOf(report), 'the pair has no current record yet');
});

test('a member that has not read the record does not claim that there is none', () => {
  assert.equal(reasonOf({}, false), "this member has not read the witness's record yet");
});
