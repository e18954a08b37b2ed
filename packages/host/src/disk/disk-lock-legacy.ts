// Mutual exclusion with Quorate 0.1, which takes no kernel lock. On Linux it binds an abstract socket named after the
// directory and listens on a socket file inside it; for other systems see disk-lock-pid-file.ts.
import * as fs from 'node:fs';
import * as net from 'node:net';
import { Worker } from 'node:worker_threads';
import { type DiskLock, lockedError } from '@quorate/base';
import { realPath } from './real-path.ts';

const LOCK_PREFIX = '.lock';
/** The timeout for probing another owner's socket. On a timeout the owner counts as alive, because not starting is safer. */
const PROBE_TIMEOUT_MS = 15_000;

/** Refuses a directory that Quorate 0.1 holds, and keeps 0.1 out of it. @throws DiskError ELOCKED, or a system error */
export function lockAgainstLegacy(directory: string): DiskLock {
  const real = realPath(directory);
  const { dev, ino } = fs.statSync(real, { bigint: true });
  const name = `quorate-dir-${dev}-${ino}`;
  if (isBound(name) || hasLiveSocketFile(real)) throw lockedError(directory, 'Quorate 0.1');
  // Ignore a failure to bind, because Quorate 0.1 also detects this process by its segment locks in /proc/locks.
  const server = net.createServer((socket) => socket.destroy()).on('error', () => {});
  server.listen({ path: `\0${name}`, exclusive: true }).unref();
  return { release: () => server.close() };
}

/**
 * Checks /proc/net/unix. Binding the name would not detect it, because Node.js 20 pads abstract names with zeros and later
 * versions do not.
 */
function isBound(name: string): boolean {
  try {
    return new RegExp(` @${name}@*$`, 'm').test(fs.readFileSync('/proc/net/unix', 'latin1'));
  } catch {
    return false; // Without /proc, the socket file check still detects the owner.
  }
}

/** Also removes the socket files of dead processes, because they break copies of the directory. */
function hasLiveSocketFile(real: string): boolean {
  const descriptor = fs.openSync(real, 'r');
  try {
    for (const entry of fs.readdirSync(real, { withFileTypes: true })) {
      if (!entry.isSocket() || !entry.name.startsWith(`${LOCK_PREFIX}-`)) continue;
      // Socket paths are limited to 107 bytes; the descriptor keeps this one short.
      if (isAnswering(`/proc/self/fd/${descriptor}/${entry.name}`)) return true;
      fs.rmSync(`${real}/${entry.name}`, { force: true });
    }
    return false;
  } finally {
    fs.closeSync(descriptor);
  }
}

/** Connects from a worker thread while this thread blocks, because locking is synchronous and connecting is not. */
function isAnswering(path: string): boolean {
  const ANSWERING = 1;
  const REFUSED = 2;
  const cell = new Int32Array(new SharedArrayBuffer(4));
  const source = `
    const { workerData: { path, cell } } = require('node:worker_threads');
    const tell = (value) => { Atomics.store(cell, 0, value); Atomics.notify(cell, 0); };
    const socket = require('node:net').connect({ path });
    socket.on('connect', () => { tell(${ANSWERING}); socket.destroy(); });
    socket.on('error', (e) => tell(e.code === 'ECONNREFUSED' || e.code === 'ENOENT' || e.code === 'ENOTSOCK' ? ${REFUSED} : ${ANSWERING}));
  `;
  const worker = new Worker(source, {
    eval: true,
    execArgv: [],
    env: {},
    workerData: { path, cell },
    stdout: false,
    stderr: false,
  });
  worker.unref();
  Atomics.wait(cell, 0, 0, PROBE_TIMEOUT_MS);
  const answer = Atomics.load(cell, 0);
  worker.terminate().catch(() => {}); // it has nothing left to do
  return answer !== REFUSED;
}
