// The lock on a Windows folder that ignores share modes: a file that holds the process ID. A crash leaves the file behind, and the ID
// may then belong to any program.
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { lockedError } from '@quorate/base';
import { rmSync } from './busy-retry.ts';
import { realPath } from './real-path.ts';

const MAX_ATTEMPTS = 3;

const heldHere = new Set<string>();

/** @returns the function that releases it. @throws DiskError ELOCKED, or a system error */
export function lockPidFile(directory: string): () => void {
  const path = `${realPath(directory)}/.lock`;
  for (let attempt = 1; ; attempt++) {
    try {
      fs.writeFileSync(path, `${process.pid}\n`, { flag: 'wx', mode: 0o600 });
      break;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST' || attempt === MAX_ATTEMPTS) throw error;
      const owner = Number.parseInt(fs.readFileSync(path, 'latin1'), 10);
      if (owner === process.pid ? heldHere.has(path) : mayBeQuorate(owner))
        throw lockedError(directory, `process ${owner}, according to ${path}`);
      rmSync(path, { force: true });
    }
  }
  heldHere.add(path);
  return () => {
    if (heldHere.delete(path)) rmSync(path, { force: true });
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
  const args = ['/fi', `PID eq ${pid}`, '/fo', 'csv', '/nh'];
  const { status, stdout } = spawnSync('tasklist', args, { encoding: 'utf8', windowsHide: true });
  return status !== 0 || /node|etcd|electron/i.test(stdout);
}
