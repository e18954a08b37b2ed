// The thread that encrypts objects with age.
import { serveTasks } from '@quorate/host';
import { Encrypter } from 'age-encryption';

const encrypter = new Encrypter();

const tasks = {
  addRecipient: (recipient: string): void => encrypter.addRecipient(recipient),
  encrypt: (plain: Uint8Array): Promise<Uint8Array> => encrypter.encrypt(plain),
};

export type EncryptionTasks = typeof tasks;
serveTasks(tasks);
