import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { aborted } from '../common/abort.ts';
import { describeError } from '../connection/errors.ts';
import { describe } from '../connection/reporter.ts';
import { setUp } from '../testing/memory-cluster.ts';
import { ClaimLostError } from './claim.ts';
import { holding, register } from './coordination.ts';
import { lead } from './standing-claim.ts';

/** To code that runs in Jest, the errors of Node.js look like this one. */
const foreignError = (name: string): Error =>
  Object.assign(runInNewContext('new Error("foreign")') as Error, { name });

test('a leader campaigns again after a loss whatever its task throws, and reports all but the abort', async (t) => {
  const { cluster, scope, onError, reports } = setUp(t);
  const cases: [thrown: (signal: AbortSignal) => unknown, reported: RegExp][] = [
    [({ reason }) => reason, /^ClaimLostError.*$/],
    [() => foreignError('AbortError'), /^ClaimLostError.*$/],
    [() => foreignError('CanceledError'), /^CanceledError: foreign\nClaimLostError.*$/],
    [({ reason }) => new Error('wrapped', { cause: reason }), /^Error: wrapped\nClaimLostError.*$/],
    [() => undefined, /^undefined\nClaimLostError.*$/],
  ];
  for (const [thrown, reported] of cases) {
    let terms = 0;
    const work = async (signal: AbortSignal): Promise<void> => {
      if (++terms === 1) throw await aborted(signal).then(() => thrown(signal));
    };
    const task = lead(scope, 'e', 'a', work, { onError });
    await cluster.pass();
    cluster.revoke(task.claim!.lease);
    await cluster.pass(1000);
    assert.deepEqual([terms, task.claim?.held], [2, true], String(thrown));
    assert.match(reports(), reported);
    await Promise.all([task.stop(), task.done]);
  }
});

test('a leader goes on if its task fails after a pause of the process, before the signal has aborted', async (t) => {
  const { cluster, scope, onError, reports } = setUp(t);
  let terms = 0;
  await using _task = lead(
    scope,
    'e',
    'a',
    (_signal, { lease }) => {
      if (++terms > 1) return;
      cluster.keepers.get(lease)!.isOverdue = true;
      throw new Error('fenced off');
    },
    { onError },
  );
  await cluster.pass(1000);
  assert.equal(terms, 2);
  assert.match(reports(), /^Error: fenced off\nClaimLostError.*$/);
});

test('a leader that resigns campaigns again, unless its task fails for another reason', async (t) => {
  const { cluster, scope, onError, reports } = setUp(t);
  let terms = 0;
  const task = lead(
    scope,
    'e',
    'a',
    async (signal, leadership) => {
      await leadership.release();
      throw ++terms === 1 ? signal.reason : new Error('broken');
    },
    { onError },
  );
  await Promise.all([assert.rejects(task.done, /broken/), cluster.pass(1000)]);
  assert.deepEqual([terms, reports()], [2, 'Error: broken']);
});

test('an error from another realm counts as an error', async (t) => {
  const { cluster, scope, onError, reports } = setUp(t);
  const abort = async (signal: AbortSignal): Promise<never> => {
    await aborted(signal);
    throw foreignError('AbortError');
  };
  const claim = await register(scope, 'k', '', {});
  cluster.revoke(claim.lease);
  await assert.rejects(
    holding(claim, ({ signal }) => abort(signal)),
    ClaimLostError,
  );
  const task = lead(scope, 'e', 'a', abort, { onError });
  await cluster.pass();
  await task.stop();
  const error = foreignError('TypeError');
  assert.deepEqual([reports(), describe(error), describeError(error)], ['', 'TypeError: foreign', 'foreign']);
});
