// Remaining times of long leases: written down for the next leader, and reset before a client may count on the full time.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CheckpointRule } from './lessor.ts';
import { listed, renew, setUp } from './testing/fixtures.ts';

test('long leases are checkpointed, and a renewal waits until the checkpoint is gone', () => {
  const { lessor, clock, checkpoints, applyCheckpoint } = setUp({ checkpoints: 'made' });
  lessor.promote(0);
  lessor.grant(1n, 1000);
  lessor.grant(2n, 100);
  clock.skip(300_000);
  lessor.tick();
  assert.deepEqual(checkpoints, [[{ id: 1n, remainingTtlSeconds: 700 }]]);
  applyCheckpoint(0);
  const first = renew(lessor, 1n);
  const second = renew(lessor, 1n);
  assert.equal(first.text, 'waiting');
  assert.deepEqual(checkpoints[1], [{ id: 1n, remainingTtlSeconds: 0 }]);
  assert.equal(checkpoints.length, 2);
  applyCheckpoint(1);
  assert.equal(first.text, 'renewed 1000');
  assert.equal(second.text, 'renewed 1000');
  assert.equal(renew(lessor, 1n).text, 'renewed 1000');
  clock.skip(300_000);
  lessor.tick();
  assert.deepEqual(checkpoints[2], [{ id: 1n, remainingTtlSeconds: 700 }]);
});

test('checkpoints begin when they may, also for leases of before', () => {
  let rule: CheckpointRule = 'left';
  const { lessor, clock, checkpoints } = setUp({ checkpoints: () => rule });
  lessor.promote(0);
  lessor.grant(1n, 1000);
  clock.skip(300_000);
  lessor.tick();
  assert.deepEqual(checkpoints, []);
  rule = 'made';
  clock.skip(300_000);
  lessor.tick();
  assert.deepEqual(checkpoints, [[{ id: 1n, remainingTtlSeconds: 400 }]]);
});

test('a renewal waits for a checkpoint that is still on its way to be gone', () => {
  const { lessor, clock, checkpoints, applyCheckpoint } = setUp({ checkpoints: 'made' });
  lessor.promote(0);
  lessor.grant(1n, 1000);
  clock.skip(300_000);
  lessor.tick();
  const outcome = renew(lessor, 1n);
  assert.equal(outcome.text, 'waiting', 'the next leader may know of the checkpoint only');
  clock.skip(300_000);
  lessor.tick();
  assert.equal(checkpoints.length, 2, 'none is made behind a reset');
  applyCheckpoint(0);
  assert.equal(outcome.text, 'waiting');
  applyCheckpoint(1);
  assert.equal(outcome.text, 'renewed 1000');
  assert.equal(lessor.get(1n)?.mayBeShortened, false);
});

test('a renewal resets the checkpoint of an earlier leader, even if checkpoints are off', () => {
  const { bucket, lessor, checkpoints } = setUp();
  lessor.grant(1n, 1000);
  lessor.checkpoint(1n, 700, true);
  lessor.promote(0);
  const outcome = renew(lessor, 1n);
  assert.equal(outcome.text, 'waiting');
  assert.deepEqual(checkpoints, [[{ id: 1n, remainingTtlSeconds: 0 }]]);
  lessor.checkpoint(1n, 0, false);
  lessor.checkpointEnded(checkpoints[0] ?? [], true);
  assert.equal(outcome.text, 'renewed 1000');
  const again = setUp({ bucket });
  again.lessor.restore();
  assert.equal(again.lessor.get(1n)?.effectiveTtlSeconds(), 1000, 'the record has gone, too');
});

test('checkpoints are taken back where the next leader may not reset them', () => {
  let rule: CheckpointRule = 'made';
  const { lessor, clock, checkpoints, applyCheckpoint } = setUp({ checkpoints: () => rule });
  lessor.promote(0);
  for (const id of [1n, 2n]) lessor.grant(id, 1000);
  clock.skip(300_000);
  lessor.tick();
  applyCheckpoint(0);
  rule = 'taken back';
  lessor.tick();
  const reset = [1n, 2n].map((id) => ({ id, remainingTtlSeconds: 0 }));
  assert.deepEqual(checkpoints.slice(1), [reset]);
  lessor.checkpointEnded(checkpoints[1] ?? [], false);
  lessor.tick();
  assert.deepEqual(checkpoints.slice(2), [reset], 'once more when it has failed');
  applyCheckpoint(2);
  lessor.tick();
  assert.equal(checkpoints.length, 3);
  assert.equal(lessor.get(1n)?.mayBeShortened, false);
  assert.deepEqual(
    listed(lessor).map((lease) => lessor.remainingSeconds(lease)),
    [700, 700],
    'its own time goes on',
  );
});

test('a checkpoint that could not be written sends its renewals back', () => {
  const { lessor, checkpoints } = setUp({ checkpoints: 'made' });
  lessor.grant(1n, 1000);
  lessor.checkpoint(1n, 700, true);
  lessor.promote(0);
  const outcome = renew(lessor, 1n);
  lessor.checkpointEnded(checkpoints[0] ?? [], false);
  assert.equal(outcome.text, 'notPrimary');
  assert.equal(renew(lessor, 1n).text, 'waiting');
  assert.equal(checkpoints.length, 2);
});

test('the end of a reset of an earlier epoch is not taken for that of the newest one', () => {
  const { lessor, checkpoints, applyCheckpoint } = setUp({ checkpoints: 'made' });
  lessor.grant(1n, 1000);
  lessor.checkpoint(1n, 700, true);
  lessor.promote(0);
  const first = renew(lessor, 1n);
  lessor.demote();
  assert.equal(first.text, 'notPrimary');
  lessor.promote(0);
  const second = renew(lessor, 1n);
  lessor.checkpointEnded(checkpoints[0] ?? [], false);
  assert.equal(second.text, 'waiting');
  applyCheckpoint(1);
  assert.equal(second.text, 'renewed 1000');
});

test('remaining times of an earlier epoch are not given to the log', () => {
  const { lessor, clock, checkpoints } = setUp({ checkpoints: 'made' });
  lessor.promote(0);
  lessor.grant(1n, 1000);
  clock.skip(300_000);
  lessor.tick();
  const [records = []] = checkpoints;
  assert.equal(lessor.isCheckpointDue(records), true);
  lessor.demote();
  assert.equal(lessor.isCheckpointDue(records), false);
  lessor.promote(0);
  assert.equal(lessor.isCheckpointDue(records), false);
});

/** The leader has proposed that lease 1 has 700 s left. */
function withProposedCheckpoint() {
  const world = setUp({ checkpoints: 'made' });
  world.lessor.promote(0);
  world.lessor.grant(1n, 1000);
  world.clock.skip(300_000);
  world.lessor.tick();
  return world;
}

test("the outcome of an earlier term's reset does not end the wait for a later one", () => {
  for (const isApplied of [true, false]) {
    const { lessor, checkpoints, applyCheckpoint } = withProposedCheckpoint();
    applyCheckpoint(0);
    renew(lessor, 1n);
    lessor.promote(0);
    const renewal = renew(lessor, 1n);
    lessor.checkpointEnded(checkpoints[1]!, isApplied);
    assert.equal(renewal.text, 'waiting');
    applyCheckpoint(2);
    assert.equal(renewal.text, 'renewed 1000');
  }
});

test('a checkpoint that is applied after its ID was granted again is taken back', async () => {
  const { lessor, clock, applyCheckpoint } = withProposedCheckpoint();
  lessor.revoke(1n, () => {});
  lessor.grant(1n, 5000);
  applyCheckpoint(0);
  assert.equal(lessor.get(1n)?.remainingTtlSeconds, 700, 'it is applied as on every other member');
  await clock.turns(1);
  applyCheckpoint(1);
  lessor.promote(0);
  assert.equal(lessor.remainingSeconds(lessor.get(1n)!), 5000);
});
