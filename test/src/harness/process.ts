// Starts the real commands as processes of their own, on loopback ports that nobody uses.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Child } from './child.ts';
import { projectRoot } from './tools.ts';

export { freePort } from '@quorate/base/testing';
export { projectRoot };

/** Path of one of our commands. */
export function command(name: 'etcd' | 'etcdctl' | 'etcdutl'): string {
  return join(projectRoot, 'bin', name);
}

/** A temporary directory, removed by `dispose`. */
export function temporaryDirectory(): { readonly path: string; dispose(): void } {
  const path = mkdtempSync(join(tmpdir(), 'quorate-test-'));
  return { path, dispose: () => rmSync(path, { recursive: true, force: true }) };
}

/** What a member logs when its start is over. */
export const READY_MESSAGE = 'ready to serve client requests';

export const START_TIMEOUT_MS = 20_000;

/** The flags with which a member listens on, and advertises, two ports of 127.0.0.1. */
export function addressFlags(clientPort: number, peerPort: number, peerScheme = 'http'): string[] {
  const [client, peer] = [`http://127.0.0.1:${clientPort}`, `${peerScheme}://127.0.0.1:${peerPort}`];
  return [
    ...['--listen-client-urls', client, '--advertise-client-urls', client],
    ...['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer],
  ];
}

/** A member that runs as a process. */
export interface MemberProcess {
  readonly clientPort: number;
  readonly peerPort: number;
  /** Everything that the process has logged so far. */
  output(): string;
  /** Sends a signal and waits for the end. @returns exit code, or the signal that ended it */
  end(signal: NodeJS.Signals): Promise<number | NodeJS.Signals>;
  readonly running: boolean;
  readonly pid: number;
}

/** How a member is started. */
export interface MemberOptions {
  readonly dataDir: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly args?: readonly string[];
  /** What starts bin/etcd. Default: Node.js, without the part of it that is for the shell. */
  readonly launcher?: readonly [string, ...string[]];
  /** How long it may take to serve. Default `START_TIMEOUT_MS`. */
  readonly readyTimeoutMs?: number;
  /** The log level is too high for the ready message: wait for /health instead. */
  readonly quiet?: boolean;
  /** Kills it after so long if it does not serve by then; a member that was killed so is returned all the same. */
  readonly killAfterMs?: number;
}

/** Whether a server at this port says that it is healthy. */
export async function isHealthy(port: number): Promise<boolean> {
  try {
    return (await fetch(`http://127.0.0.1:${port}/health`)).ok;
  } catch {
    return false;
  }
}

/** Starts a member and waits until it serves clients. @throws Error with its log when it does not */
export async function startMember(options: MemberOptions): Promise<MemberProcess> {
  const { clientPort, peerPort } = options;
  const child = new Child([
    ...(options.launcher ?? [process.execPath]),
    command('etcd'),
    ...['--name', 'm', '--data-dir', options.dataDir, '--initial-cluster', `m=http://127.0.0.1:${peerPort}`],
    ...addressFlags(clientPort, peerPort),
    ...(options.args ?? []),
  ]);
  const killAtMs = performance.now() + (options.killAfterMs ?? Number.POSITIVE_INFINITY);
  const isReadyOrKilled = async (): Promise<boolean> => {
    if (options.quiet === true ? await isHealthy(clientPort) : child.output.includes(READY_MESSAGE))
      return true;
    if (performance.now() <= killAtMs) return false;
    child.signal('SIGKILL');
    return true;
  };
  await child.waitFor(
    'the member to become ready',
    isReadyOrKilled,
    options.readyTimeoutMs ?? START_TIMEOUT_MS,
  );
  return {
    clientPort,
    peerPort,
    output: () => child.output,
    end: (signal) => child.end(signal),
    get running() {
      return child.running;
    },
    pid: child.pid,
  };
}
