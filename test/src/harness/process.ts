// A cluster of one member, and what a test needs to start it.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@quorate/base/testing';
import { childrenUsing } from './child.ts';
import { initialCluster, type MemberKind, TestMember } from './member.ts';
import { command } from './tools.ts';

export { projectRoot } from './tools.ts';
export { command, freePort };

/**
 * A temporary directory. `dispose` removes it as soon as the programs that use it have ended: `after` hooks run in the order
 * of their registration, so it is often called while a member still writes there.
 */
export function temporaryDirectory(): { readonly path: string; dispose(): void } {
  const path = mkdtempSync(join(tmpdir(), 'quorate-test-'));
  const remove = (): void => rmSync(path, { recursive: true, force: true });
  const dispose = (): void => {
    const users = childrenUsing(path);
    if (users.length === 0) remove();
    else void Promise.all(users.map(({ ended }) => ended)).then(remove);
  };
  return { path, dispose };
}

/** What a member logs when its start is over. */
export const READY_MESSAGE = 'ready to serve client requests';

export const START_TIMEOUT_MS = 20_000;

export interface MemberOptions {
  readonly dataDir: string;
  readonly kind?: MemberKind;
  /** Default: free ports. */
  readonly clientPort?: number;
  readonly peerPort?: number;
  readonly args?: readonly string[];
  /** What starts bin/etcd. Default: Node.js, which skips the file's shell prologue. */
  readonly launcher?: readonly [string, ...string[]];
  readonly readyTimeoutMs?: number;
  /** The log level is too high for the ready message: wait for /health instead. */
  readonly quiet?: boolean;
}

/** Starts a member named `m` and waits until it serves clients. @throws Error with its log if it does not */
export async function startMember(options: MemberOptions): Promise<TestMember> {
  const { dataDir, kind = 'ours', args = [], launcher, readyTimeoutMs = START_TIMEOUT_MS } = options;
  const { clientPort = await freePort(), peerPort = await freePort() } = options;
  const member = new TestMember('m', kind, clientPort, peerPort, dataDir);
  if (launcher !== undefined) member.program = [...launcher, command('etcd')];
  member.start([...initialCluster([member]), ...args]);
  if (options.quiet === true || kind !== 'ours') await member.healthy(readyTimeoutMs);
  else await member.child.prints(READY_MESSAGE, readyTimeoutMs);
  return member;
}
