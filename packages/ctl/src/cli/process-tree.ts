/**
 * Ends a command together with the processes that it started. A process group of its own would make that one call, but would
 * also take the terminal from the command, and with it Ctrl-C and password prompts.
 */
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { COMMAND_GRACE_MS, COMMAND_POLL_MS } from '../limits.ts';

/** Sends SIGTERM, and SIGKILL to what is left after COMMAND_GRACE_MS. It does not find a daemon whose parent exited earlier. */
export async function endProcessTree(root: number): Promise<void> {
  if (process.platform === 'win32') {
    spawnSync(`${process.env['SystemRoot']}\\System32\\taskkill.exe`, ['/pid', String(root), '/t', '/f']);
    return;
  }
  let running = withDescendants([root]);
  send('SIGTERM', running);
  const deadlineMs = performance.now() + COMMAND_GRACE_MS;
  while (running.length > 0 && performance.now() < deadlineMs) {
    await sleep(COMMAND_POLL_MS);
    running = withDescendants(running);
  }
  send('SIGKILL', running);
}

/** Parents come first, so that a shell gets the signal before it can start its next command. */
function withDescendants(pids: readonly number[]): number[] {
  const table = processTable();
  const found = new Set(pids.filter((pid) => table.size === 0 || table.has(pid)));
  for (const member of found) for (const [pid, parent] of table) if (parent === member) found.add(pid);
  return [...found];
}

/** The parent of each process that has not exited. Empty if the system does not tell. */
function processTable(): Map<number, number> {
  // Many Linux images have no `ps`.
  const rows =
    process.platform === 'linux'
      ? readdirSync('/proc').filter(Number).map(procRow)
      : (spawnSync('ps', ['-A', '-o', 'pid,state,ppid'], { encoding: 'utf8' }).stdout ?? '')
          .split('\n')
          .slice(1);
  const fields = rows.map((row) => row.trim().split(/\s+/, 3));
  return new Map(
    fields.flatMap(([pid, state, parent]) =>
      parent === undefined || state?.startsWith('Z') ? [] : [[Number(pid), Number(parent)]],
    ),
  );
}

function procRow(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'latin1').replace(/\(.*\)/s, '');
  } catch {
    return ''; // it has just exited
  }
}

function send(signal: NodeJS.Signals, pids: readonly number[]): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // It has just exited, or belongs to another user.
    }
  }
}
