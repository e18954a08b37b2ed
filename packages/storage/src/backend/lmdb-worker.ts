// The writer thread: the only place that writes to the LMDB environment. It works off what the main thread sends, in
// order, one transaction a message; hashes and the copy of a defragmentation are cut into slices between messages.
import { parentPort, workerData } from 'node:worker_threads';
import { parkIfAsked } from '@quorate/host';
import type { WriterRequest, WriterSettings } from './lmdb-protocol.ts';
import { LmdbWriter } from './lmdb-writer.ts';

const port = parentPort;
if (port === null) throw new Error('lmdb-worker is the entry of a worker thread');
const writer = new LmdbWriter(workerData as WriterSettings, (reply, memory) =>
  port.postMessage(reply, memory),
);

/** The first has been handled in this turn of the event loop, and the others wait. */
const requests: WriterRequest[] = [];

/** One request a turn. Node.js delivers up to 1,000 messages in a row, so slow commits would starve the sliced work. */
function handleFirst(): void {
  const [request] = requests;
  if (request === undefined) return;
  parkIfAsked();
  setImmediate(() => {
    requests.shift();
    handleFirst();
  });
  writer.handle(request);
}

port.on('message', (request: WriterRequest) => {
  if (requests.push(request) === 1) handleFirst();
});
