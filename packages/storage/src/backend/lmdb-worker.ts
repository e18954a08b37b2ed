// The writer thread: the only place that writes to the LMDB environment. It handles the main thread's messages in order.
// Hashes and the copy of a defragmentation run in slices between messages.

import { statSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { parkIfAsked } from '@quorate/host';
import { loadLmdb } from './lmdb-module.ts';
import type { WriterReply, WriterRequest, WriterSettings } from './lmdb-protocol.ts';
import { LmdbWriter } from './lmdb-writer.ts';
import { storeFilePath } from './store-directory.ts';

const port = parentPort;
if (port === null) throw new Error('lmdb-worker is the entry of a worker thread');
const settings = workerData as WriterSettings;
const reply = (message: WriterReply, memory: ArrayBuffer[]): void => port.postMessage(message, memory);
let writer: LmdbWriter | undefined;

const ABSENCE_POLL_MS = 100;
const MAX_ABSENCE_MS = 30_000;

/** The queue of requests. The first has been handled in this turn of the event loop, and the others wait. */
const requests: WriterRequest[] = [];

/** One request a turn. Node.js delivers up to 1,000 messages in a row, so slow commits would starve hashes and defragmentation. */
function handleFirst(): void {
  const [request] = requests;
  if (request === undefined || writer === undefined) return;
  parkIfAsked();
  setImmediate(() => {
    requests.shift();
    handleFirst();
  });
  writer.handle(request);
}

/**
 * The member may already serve when this thread starts, so the thread also waits for a missing volume to return, unless the store
 * is closing.
 */
function start(waitedMs: number): void {
  parkIfAsked();
  try {
    writer = new LmdbWriter(settings, reply);
  } catch (error) {
    const isClosing = requests.some((request) => request.kind === 'waitForSpace' && !request.waits);
    const inode = statSync(storeFilePath(settings.directory), { bigint: true, throwIfNoEntry: false })?.ino;
    if (inode === settings.ownerInode || isClosing || waitedMs >= MAX_ABSENCE_MS) throw error;
    setTimeout(start, ABSENCE_POLL_MS, waitedMs + ABSENCE_POLL_MS);
  }
  handleFirst();
}

// Load LMDB first: if the store disappears between the writer's check and its open, LMDB creates a new one.
loadLmdb();
start(0);
port.on('message', (request: WriterRequest) => {
  if (writer === undefined && request.kind === 'checkFile')
    reply(
      {
        kind: 'done',
        id: request.id,
        hash: 1,
        durationMs: 0,
        size: undefined,
        portion: undefined,
        memory: undefined,
      },
      [],
    );
  else if (requests.push(request) === 1) handleFirst();
});
