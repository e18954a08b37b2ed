// What the archive's process tests share.

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { ArchiveReader, openObjectStore, restorableRanges } from '@quorate/server/internal';
import { runCommand } from '../conformance/run-command.ts';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { command, temporaryDirectory } from '../harness/process.ts';

/** Runs one of Quorate's commands. @returns both output streams */
export async function run(
  name: 'etcd' | 'etcdctl' | 'etcdutl',
  args: readonly string[],
  exitCode = 0,
): Promise<string> {
  const { code, stdout, stderr } = await runCommand(process.execPath, [command(name), ...args]);
  assert.equal(code, exitCode, `${args.join(' ')}: exit code ${code}: ${stdout}${stderr}`);
  return stdout + stderr;
}

export function scratch(t: TestContext): string {
  const directory = temporaryDirectory();
  t.after(() => directory.dispose());
  return directory.path;
}

export async function metric(member: TestMember, name: string): Promise<number> {
  const page = await (await fetch(`${member.clientURL}/metrics`)).text();
  const value = new RegExp(`^quorate_archive_${name} (.*)$`, 'm').exec(page)?.[1];
  assert.ok(value !== undefined, `${name} is exported`);
  return Number(value);
}

/** Waits until the archive can restore the member's current revision. */
export async function archived(
  url: string,
  member: { status(): Promise<{ revision: number; raftIndex: number }> },
): Promise<void> {
  const { revision, raftIndex } = await member.status();
  await eventually('the archive to catch up', 90_000, async () => {
    const { spans } = await ArchiveReader.open(openObjectStore(url));
    const ranges = spans.flatMap(restorableRanges);
    return ranges.some(({ last }) => last.revision === revision && last.index >= raftIndex) || undefined;
  });
}

/** Restores into a new one-member cluster and starts it. */
export async function restored(t: TestContext, args: readonly string[]): Promise<TestMember> {
  const cluster = new TestCluster([]);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  await run('etcdutl', ['archive', 'restore', ...args, ...identityOf(member)]);
  cluster.startMember(member, 'new');
  await cluster.healthy();
  return member;
}

export function identityOf({ name, dataDir, peerURL }: TestMember): string[] {
  return [
    `--name=${name}`,
    `--data-dir=${dataDir}`,
    `--initial-cluster=${name}=${peerURL}`,
    `--initial-advertise-peer-urls=${peerURL}`,
  ];
}
