// Encrypts on a thread of its own, because the cipher is JavaScript and heartbeats share the main thread.
import { FatalError } from '@quorate/base';
import { TaskThread, workerUrl } from '@quorate/host';
import type { EncryptionTasks } from './archive-encrypt-worker.ts';

export class EncryptionThread {
  readonly #thread = new TaskThread<EncryptionTasks>(
    'archive',
    workerUrl('archive-encrypt-worker', import.meta.url),
  );

  private constructor() {}

  /** @throws FatalError (rejects) for an invalid recipient */
  static async start(recipients: readonly string[]): Promise<EncryptionThread> {
    const encryption = new EncryptionThread();
    try {
      for (const recipient of recipients) await encryption.#thread.call('addRecipient', [recipient]);
      await encryption.encrypt(new Uint8Array(1));
      return encryption;
    } catch (error) {
      await encryption.close();
      throw new FatalError(`cannot encrypt to --archive-recipient: ${(error as Error).message}`);
    }
  }

  readonly encrypt = (plain: Uint8Array): Promise<Uint8Array> => this.#thread.call('encrypt', [plain]);

  close(): Promise<void> {
    return this.#thread.close();
  }
}
