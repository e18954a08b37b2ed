// Outside Linux, Quorate 0.1 (and 0.2 on Windows) locks a directory only with a file that holds its process id. A crash
// leaves the file behind, and the id may then belong to any program.
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { type DiskLock, lockedError } from '@quorate/base';
import { rmSync } from './busy-retry.ts';
import { realPath } from './real-path.ts';

/**
 * A second line in the file, which older releases ignore. It means that the writer also holds a kernel lock, which shows whether
 * the writer is alive.
 */
const KERNEL_LOCK_MARK = 'kernel-lock';
const MAX_ATTEMPTS = 3;

const heldHere = new Set<string>();

/** @throws DiskError ELOCKED, or a system error */
export function lockPidFile(directory: string, { hasKernelLock }: { hasKernelLock: boolean }): DiskLock {
  const path = `${realPath(directory)}/.lock`;
  const content = `${process.pid}\n${hasKernelLock ? `${KERNEL_LOCK_MARK}\n` : ''}`;
  for (let attempt = 1; ; attempt++) {
    try {
      fs.writeFileSync(path, content, { flag: 'wx', mode: 0o600 });
      break;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST' || attempt === MAX_ATTEMPTS) throw error;
      const found = fs.readFileSync(path, 'latin1');
      const owner = Number.parseInt(found, 10);
      const isStale = hasKernelLock && found.includes(KERNEL_LOCK_MARK);
      if (!isStale && (owner === process.pid ? heldHere.has(path) : mayBeQuorate(owner)))
        throw lockedError(directory, `process ${owner}, according to ${path}`);
      rmSync(path, { force: true });
    }
  }
  heldHere.add(path);
  return {
    release: () => {
      if (heldHere.delete(path)) rmSync(path, { force: true });
    },
  };
}

/** A running process whose name cannot be found out counts as Quorate. */
function mayBeQuorate(pid: number): boolean {
  if (!Number.isSafeInteger(pid) || pid <= 0) return false;
  try {
    process.kill(pid, 0);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') return false;
  }
  const name =
    outputOf('ps', ['-o', 'comm=', '-p', `${pid}`]) ??
    outputOf('tasklist', ['/fi', `PID eq ${pid}`, '/fo', 'csv', '/nh']);
  return name === undefined || /node|MainThread|etcd|electron/i.test(name);
}

function outputOf(program: string, args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync(program, args, { encoding: 'utf8', windowsHide: true });
  return status === 0 ? stdout : undefined;
}
