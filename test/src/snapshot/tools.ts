// Members and tools for the tests in this folder: Go etcd or Quorate on a given data directory, and the commands of both.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { TestMember } from '../harness/cluster.ts';
import { projectRoot, startMember } from '../harness/process.ts';
import { GO_ETCD, GO_ETCDCTL, needs } from '../harness/tools.ts';

export const needsGo = needs(GO_ETCD, GO_ETCDCTL);

const run = promisify(execFile);

/** The peer URL that all members here advertise, so that one's directory suits the other. */
export const PEER_URL = 'http://127.0.0.1:29990';

export interface RunningMember extends TestMember {
  /** Runs Go's etcdctl against it. @returns the standard output */
  ctl(...args: string[]): Promise<string>;
}

/** Go's etcdctl. */
export async function goCtl(...args: string[]): Promise<string> {
  const { stdout } = await run(GO_ETCDCTL, args, { env: { ...process.env, ETCDCTL_API: '3' } });
  return stdout;
}

/** Runs Quorate's etcdutl; rejects with its standard error when it fails. */
export async function utl(...args: string[]): Promise<string> {
  const { stdout } = await run(process.execPath, [join(projectRoot, 'bin', 'etcdutl'), ...args]);
  return stdout;
}

async function start(kind: 'ours' | 'go', dataDir: string, ...flags: string[]): Promise<RunningMember> {
  const identity = ['--initial-advertise-peer-urls', PEER_URL, '--initial-cluster', `m=${PEER_URL}`];
  const member = await startMember({ kind, dataDir, args: [...identity, ...flags] });
  return Object.assign(member, {
    ctl: (...args: string[]) => goCtl('--endpoints', member.clientURL, ...args),
  });
}

export const startGo = (dataDir: string): Promise<RunningMember> =>
  start('go', dataDir, '--snapshot-count=50');
export const startOurs = (dataDir: string): Promise<RunningMember> => start('ours', dataDir);

/** What a client can see of a store: all keys with their revisions, the leases with their keys, and the hash. */
export async function describe(
  member: RunningMember,
): Promise<{ keys: unknown; leases: unknown; hash: unknown }> {
  const json = async (...args: string[]): Promise<Record<string, unknown>> =>
    JSON.parse(await member.ctl(...args, '-w', 'json')) as Record<string, unknown>;
  const { kvs } = await json('get', '', '--from-key');
  const leases: unknown[] = [];
  for (const line of (await member.ctl('lease', 'list')).split('\n').slice(1)) {
    if (line === '') continue;
    const text = await member.ctl('lease', 'timetolive', line, '--keys');
    leases.push(text.replace(/remaining\(\d+s\)/, ''));
  }
  const [status] = JSON.parse(await member.ctl('endpoint', 'hashkv', '-w', 'json')) as [
    { HashKV: { hash: number; compact_revision: number; header: { revision: number } } },
  ];
  const { hash, compact_revision, header } = status.HashKV;
  return { keys: kvs, leases, hash: { hash, compactRevision: compact_revision, revision: header.revision } };
}

/** A bit of everything: keys with history, deletions, leases, a compaction, large values. */
export async function fill(member: RunningMember): Promise<void> {
  const { ctl } = member;
  const lease = (await ctl('lease', 'grant', '3000')).split(' ')[1] as string;
  for (let at = 0; at < 30; at++) await ctl('put', `key-${at % 20}`, `value ${at}`);
  await ctl('put', 'leased', 'value', `--lease=${lease}`);
  await ctl('put', 'large', 'x'.repeat(60_000));
  await ctl('del', 'key-3');
  await ctl('compact', '12');
  await ctl('put', 'last', 'value');
  await fetch(`${member.clientURL}/v2/keys/two`, {
    method: 'PUT',
    body: new URLSearchParams({ value: 'tree' }),
  });
}
