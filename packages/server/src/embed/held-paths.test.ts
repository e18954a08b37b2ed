import assert from 'node:assert/strict';
import { realpathSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { needsUnix, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { loadCommand } from '../config/index.ts';
import { expectNotSuperseded, markSuperseded } from '../datadir/refusal.ts';
import { LifecycleState } from '../lifecycle/state.ts';
import { memberTls } from '../lifecycle/tls/tls.ts';
import { silentLogger } from '../logging/logger.ts';
import { WrongHistoryError } from '../state/membership/wrong-history.ts';
import { type HeldPaths, holdPaths } from './held-paths.ts';
import { startServer } from './server.ts';

const unix = needsUnix('paths through a descriptor');

function hold(t: TestContext, ...flags: string[]): HeldPaths & { readonly directory: string } {
  const command = loadCommand(flags, {});
  assert.ok(command.kind === 'serve');
  const directory = realpathSync(testDirectory(t));
  const held = holdPaths(command.config, directory);
  t.after(held.release);
  return { ...held, directory };
}

test('the metrics of a certificate are labelled with the name of its directory', unix, async (t) => {
  const { config, directory } = hold(t, '--data-dir=data', '--peer-auto-tls');
  const tls = await memberTls(config, silentLogger);
  for (const samples of [tls.expiries(), tls.reloadFailures()])
    assert.deepEqual(samples[0]?.[0], { file: `${directory}/data/fixtures/peer/cert.pem` });
});

test('the advice that other processes read names the directory', unix, (t) => {
  const { config, directory } = hold(t, '--data-dir=.');
  const [advice, message] = [`move ${config.dataDir}/member`, `move ${directory}/member`];
  const state = new LifecycleState(silentLogger);
  state.enter('waiting', advice);
  state.advise(advice);
  assert.equal(state.reason, `${message}. ${message}`);
  markSuperseded(nodeDisk, config.dataDir, new WrongHistoryError('refused', advice));
  assert.throws(() => expectNotSuperseded(nodeDisk, directory), { message });
});

test('a member restarts with its WAL in the working directory itself', unix, async (t) => {
  const { config } = hold(
    t,
    `--data-dir=${testDirectory(t)}`,
    '--wal-dir=.',
    '--listen-client-urls=http://127.0.0.1:0',
    '--advertise-client-urls=http://127.0.0.1:0',
    '--listen-peer-urls=http://127.0.0.1:0',
  );
  for (const _ of [1, 2]) await (await startServer(config, silentLogger, assert.fail)).stop();
});
