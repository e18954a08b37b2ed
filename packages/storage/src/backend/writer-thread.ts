// The main thread's handle on the writer thread: requests, responses and the thread's lifecycle.

import { existsSync } from 'node:fs';
import type { Worker } from 'node:worker_threads';
import { WORKER_CODE_RANGE_MB } from '@quorate/base';
import { ManagedWorker, workerUrl } from '@quorate/host';
import type { WriterReply, WriterRequest, WriterSettings } from './lmdb-protocol.ts';
import { closedText } from './types.ts';

export type WriterDone = Extract<WriterReply, { kind: 'done' }>;
/** A request without the id, which is given when it is sent. */
export type UnnumberedRequest = WriterRequest extends infer T
  ? T extends unknown
    ? Omit<T, 'id'>
    : never
  : never;

interface Waiting {
  readonly done: (reply: WriterDone) => void;
  readonly failed: (error: Error) => void;
}

/** The thread keeps few objects. A small young generation also frees committed batches sooner. */
const resourceLimits = { maxYoungGenerationSizeMb: 3, codeRangeSizeMb: WORKER_CODE_RANGE_MB };

/** False when an application's bundler has moved this code away from the package's worker files. */
export function isWriterThreadInstalled(): boolean {
  try {
    const url = workerUrl('lmdb-worker', import.meta.url);
    return url.protocol === 'data:' || existsSync(url);
  } catch {
    // A CommonJS bundle has no `import.meta.url`.
    return false;
  }
}

export class WriterThread {
  /** The ID of the commit that waits for disk space. */
  postponedCommit: number | undefined;
  private readonly worker: Worker;
  private readonly requests = new Map<number, Waiting>();
  private nextRequest = 1;
  private refusal: Error | undefined;
  private closing = false;
  private readonly damaged: (detail: string) => Error;

  /** `onEnd` is called when the thread fails or exits unexpectedly, and `damaged` when it reads a damaged record. */
  constructor(settings: WriterSettings, onEnd: (error: Error) => void, damaged: (detail: string) => Error) {
    this.damaged = damaged;
    this.worker = new ManagedWorker(workerUrl('lmdb-worker', import.meta.url), {
      workerData: settings,
      name: 'backend',
      resourceLimits,
    });
    this.worker.unref();
    this.worker.on('message', (reply: WriterReply) => this.answered(reply));
    this.worker.on('error', onEnd);
    this.worker.on('exit', (code) => {
      if (!this.closing) onEnd(new Error(`the writer thread exited with code ${code}`));
    });
  }

  /** Sends a request. Rejects with the writer's error. */
  ask(request: UnnumberedRequest, transfer: ArrayBuffer[] = []): Promise<WriterDone> {
    if (this.refusal !== undefined) return Promise.reject(this.refusal);
    const id = this.nextRequest++;
    // The process must not end while something is being committed.
    if (this.requests.size === 0) this.worker.ref();
    return new Promise((resolve, reject) => {
      this.requests.set(id, { done: resolve, failed: reject });
      this.worker.postMessage({ ...request, id }, transfer);
    });
  }

  /** Rejects the pending requests and all later ones. */
  refuse(error: Error): void {
    this.refusal = error;
    this.worker.unref();
    for (const [id, waiting] of [...this.requests]) {
      this.requests.delete(id);
      waiting.failed(error);
    }
  }

  /** Stops the thread, gracefully if it still responds. */
  async close(): Promise<void> {
    this.closing = true;
    if (this.refusal === undefined) {
      await this.ask({ kind: 'close' }).catch(() => {});
      this.refuse(new Error(closedText));
    }
    await this.worker.terminate();
  }

  private answered(reply: WriterReply): void {
    if (reply.kind === 'outOfSpace') {
      this.postponedCommit = reply.id;
      return;
    }
    if (reply.id === this.postponedCommit) this.postponedCommit = undefined;
    const waiting = this.requests.get(reply.id);
    this.requests.delete(reply.id);
    if (this.requests.size === 0) this.worker.unref();
    if (waiting === undefined) return;
    if (reply.kind === 'done') waiting.done(reply);
    else waiting.failed(reply.damage === undefined ? new Error(reply.message) : this.damaged(reply.damage));
  }
}
