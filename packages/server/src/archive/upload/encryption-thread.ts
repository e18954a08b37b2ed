// Encrypts on a thread of its own, because the cipher is JavaScript and heartbeats share the main thread.
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { FatalError, WORKER_CODE_RANGE_MB, workerUrl } from '@quorate/base';

export class EncryptionThread {
  readonly #worker: Worker;
  readonly #ended = new AbortController();
  #previous: Promise<unknown> = Promise.resolve();

  private constructor(recipients: readonly string[]) {
    this.#worker = new Worker(workerUrl('archive-encrypt-worker', import.meta.url), {
      workerData: recipients,
      name: 'archive',
      execArgv: [],
      resourceLimits: { codeRangeSizeMb: WORKER_CODE_RANGE_MB },
    });
    this.#worker.on('error', (error) => this.#ended.abort(error));
    this.#worker.on('exit', () => this.#ended.abort());
  }

  /** @throws FatalError (rejects) for an invalid recipient */
  static async start(recipients: readonly string[]): Promise<EncryptionThread> {
    const thread = new EncryptionThread(recipients);
    try {
      await thread.encrypt(new Uint8Array(1));
      return thread;
    } catch (error) {
      throw new FatalError(`cannot encrypt to --archive-recipient: ${(error as Error).message}`);
    }
  }

  readonly encrypt = (plain: Uint8Array): Promise<Uint8Array> => {
    const { signal } = this.#ended;
    const result = this.#previous.then(async () => {
      this.#worker.postMessage(plain);
      const [bytes] = await once(this.#worker, 'message', { signal }).catch(() =>
        Promise.reject(signal.reason),
      );
      return bytes as Uint8Array;
    });
    this.#previous = result.catch(() => {});
    return result;
  };

  async close(): Promise<void> {
    await this.#worker.terminate();
  }
}
