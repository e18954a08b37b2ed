// The entry point of the sync thread. The build inlines it with its imports; see sync-thread-source.ts.
import {
  closeSync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  statfsSync,
  statSync,
  writeSync,
} from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import { SpinSampler, type WatchdogMemory } from '../threads/spin-sampler.ts';
import type { SyncMemory } from './sync-protocol.ts';
import { SyncServer } from './sync-server.ts';

export interface SyncThreadData {
  readonly memory: SyncMemory;
  readonly watchdog: WatchdogMemory | undefined;
}

const { memory, watchdog }: SyncThreadData = workerData;
const systemCalls = {
  closeSync,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  statfsSync,
  statSync,
  writeSync,
};
const server = new SyncServer(memory, systemCalls, (message) => parentPort?.postMessage(message));
const sampler = watchdog && new SpinSampler(watchdog);
const beforeWait = (): number => sampler?.check() ?? Number.POSITIVE_INFINITY;
server.start();
for (;;) server.serve(beforeWait);
