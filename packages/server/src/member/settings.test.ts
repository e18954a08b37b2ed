import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadCommand, type ServerConfig, withFlagDefaults } from '../config/index.ts';
import { memberOptions } from '../lifecycle/instance/member-options.ts';
import type { MemberOptions } from './options.ts';
import { memberSettings } from './settings.ts';

const resolve = (options: object) => memberSettings(options as MemberOptions);

function configOf(...args: string[]): ServerConfig {
  const command = loadCommand(args, {});
  assert.ok(command.kind === 'serve');
  return command.config;
}

test('createMember keeps the defaults that it was released with', () => {
  const released = {
    heartbeatIntervalMs: 100,
    electionTimeoutMs: 1000,
    requestTimeoutMs: 7000,
    initialElectionTickAdvance: true,
    preVote: true,
    maxRequestBytes: 1_572_864,
    snapshotCount: 10_000,
    snapshotCatchupEntries: 5000,
    maxSnapshots: 5,
    maxWals: 5,
    maxLearners: 1,
    strictReconfigCheck: true,
    downgradeCheckMs: 5000,
    backendBatchIntervalMs: 100,
    backendBatchLimit: 10_000,
    compactionBatchLimit: 1000,
    compactionSleepIntervalMs: 10,
    warningApplyDurationMs: 100,
    quarantineWhenCorrupt: false,
    leaseCheckpoints: true,
  };
  const settings = resolve({ preVote: undefined });
  assert.deepEqual(settings, { ...settings, ...released });
});

test('the earlier names of options still work', () => {
  for (const [earlier, name, value] of [
    ['heartbeatMs', 'heartbeatIntervalMs', 7],
    ['electionMs', 'electionTimeoutMs', 7],
    ['hastensFirstElection', 'initialElectionTickAdvance', false],
    ['snapshotCatchUpEntries', 'snapshotCatchupEntries', 0],
    ['maxSnapshotFiles', 'maxSnapshots', 0],
    ['maxWalFiles', 'maxWals', 0],
    ['backendCommitIntervalMs', 'backendBatchIntervalMs', 0],
    ['backendCommitRecords', 'backendBatchLimit', 7],
    ['slowApplyMs', 'warningApplyDurationMs', 7],
  ] as const) {
    assert.equal(resolve({ [earlier]: value })[name], value, earlier);
    assert.equal(resolve({ [name]: value })[name], value, name);
  }
});

test("a flag reaches the member under its row's field name", () => {
  const settings = resolve(memberOptions(configOf('--warning-apply-duration=2s', '--snapshot-count=0')));
  assert.deepEqual([settings.warningApplyDurationMs, settings.snapshotCount], [2000, 100_000]);
});

test("a field that a program left out of its configuration gets the flag's default", () => {
  const { enableUi, ...config } = configOf('--enable-ui=false', '--max-txn-ops=0');
  const filled = withFlagDefaults(config);
  assert.deepEqual([enableUi, filled.enableUi, filled.maxTxnOps], [false, true, 0]);
});
