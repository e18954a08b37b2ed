/** A data directory that is deleted however the test ends. */
import type { ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { hostProcess, parkWorkers, rm, spawnUnmocked } from '@quorate/host';

// Take the real functions from the host process, because the test may mock `node:fs` for its application.
const { mkdtempSync, rmSync } = hostProcess().getBuiltinModule('node:fs');

/**
 * A script that deletes the directory when its input ends. It ignores signals, because supervisors such as systemd signal every
 * process of a job.
 */
const SHELL_CLEANER = 'trap "" HUP INT TERM; read line; command -p rm -rf -- "$0"';
const NODE_CLEANER = `process.stdin.resume().on('close', () =>
  require('node:fs').rmSync(process.argv[1], { recursive: true, force: true, maxRetries: 10 }))`;

const cleaners = new Map<string, ChildProcess | undefined>();

export function createDirectory(): string {
  const path = resolve(mkdtempSync(join(tmpdir(), 'quorate-testing-')));
  if (cleaners.set(path, startCleaner(path)).size === 1) hostProcess().on('exit', removeAll);
  return path;
}

export async function removeDirectory(path: string): Promise<void> {
  await rm(path, { recursive: true, force: true });
  const cleaner = cleaners.get(path);
  cleaners.delete(path);
  if (cleaners.size === 0) hostProcess().off('exit', removeAll);
  if (cleaner?.pid === undefined || !cleaner.kill('SIGKILL')) return;
  cleaner.ref();
  await new Promise((closed) => cleaner.once('close', closed));
}

/**
 * Test runners kill their workers, which then run no exit listener, and signal handlers belong to the application. So a child
 * process deletes the directory when its standard input closes.
 */
function startCleaner(path: string): ChildProcess | undefined {
  const [command, ...script]: [string, ...string[]] =
    process.platform === 'win32' ? [process.execPath, '-e', NODE_CLEANER] : ['/bin/sh', '-c', SHELL_CLEANER];
  try {
    const cleaner = spawnUnmocked(command, [...script, path]);
    cleaner.on('error', () => {}).unref();
    (cleaner.stdin as Partial<Socket>).unref?.();
    return cleaner;
  } catch {
    return undefined; // Where child processes are forbidden, the exit listener remains.
  }
}

function removeAll(): void {
  parkWorkers();
  for (const path of cleaners.keys()) {
    try {
      rmSync(path, { recursive: true, force: true });
    } catch {
      // Windows cannot delete open files, so they are left to the cleaner.
    }
  }
}
