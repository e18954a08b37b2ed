// Outages of a pair with a witness whose course matters, and not only their end. `unreachable 1; cut 1` makes m0 the holder.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '../../simulate.ts';

async function perform(events: string) {
  const lines: string[] = [];
  const settings = { runbook: `cluster 0,1 witness; ${events}` };
  const { violation, counts } = await simulate(1, { settings, onTrace: (line) => lines.push(line) });
  assert.equal(violation, undefined);
  return { trace: lines.join('\n'), help: [...counts.keys()].filter((name) => name.startsWith('remedy')) };
}

test('either member rejoins without help after it was wiped, and the pair is protected again', async () => {
  assert.deepEqual((await perform('wipe 0; wipe 1')).help, []);
});

test('a wiped holder is left to a person, and both logs say what to do', async () => {
  const { trace, help } = await perform('unreachable 1; cut 1 idle; wipe 0');
  assert.deepEqual(help, ['remedy: recover']);
  assert.match(trace, /m0 .*this member has no data.*only copy.*stop the member at.*etcdutl recover/);
  assert.match(trace, /m1 .*has no usable data.*only copy.*stop this member.*etcdutl recover/);
});

test('a holder that restarts after a recovery does not serve, even if it cannot reach the recovered member', async () => {
  const recovery = 'unreachable 1; cut 0 busy; recover 1; unreachable 0';
  const { trace, help } = await perform(
    `${recovery}; absent 1 briefly; unreachable 1; absent 0 briefly; absent 1 briefly`,
  );
  const [before = '', after = ''] = trace.split(/operator +absent 0/);
  assert.match(before, /m0 .*took the record.*m1 .*cannot retire the record.*m1 .*retired the record/s);
  assert.doesNotMatch(after.split('the faults have stopped')[0]!, /took the record/);
  assert.match(after, /m0 .*It keeps its data/);
  assert.deepEqual(help, ['remedy: give up newer writes']);
});

test('two members with unrelated histories do not both go on, each with its own record', async () => {
  const { trace } = await perform('restore 0,1; wipe 0,1; return 0');
  assert.match(trace, /has data of another cluster/);
});

test('nor do they once the link between them breaks', async () => {
  const { trace } = await perform('restore 0,1; wipe 0,1; return 0; cut 0 busy');
  const [, cut] = trace.split('the faults have stopped')[0]!.split(/operator +cut 0/);
  assert.doesNotMatch(cut!, /took the record/);
});

test('doctor names a former member that waits behind peer TLS', async () => {
  const runbook = 'cluster 0,1 tls+witness; absent 0 briefly; recover 0; wipe 0,1; return 1';
  assert.equal((await simulate(1030, { settings: { runbook } })).violation, undefined);
});

test('doctor names the member that waits beside a retired one', async () => {
  const { trace } = await perform('unreachable 1; cut 1 idle; recover 0; unreachable 0; wipe 0');
  assert.match(trace, /according to m1\..*m0 is running, but waiting/);
});

test('old members that come back after a restore are protected once their retired record is deleted', async () => {
  const { trace } = await perform('wipe 0,1; restore 0,1; return 0,1');
  assert.match(trace, /has replaced this pair/);
});

test('an acknowledged deletion stands once the only restored volume is gone', async () => {
  for (const end of ['return 1', 'wipe 1']) {
    const runbook = `cluster 0,1 witness; cut 0 idle; absent 1 for-good; restore 1; ${end}`;
    assert.equal((await simulate(30_628, { settings: { runbook } })).violation, undefined);
  }
});
