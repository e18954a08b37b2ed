// Decrypts objects with the private keys of age identity files.
import { ArchiveError } from '../archive-error.ts';

export type Decrypt = (encrypted: Uint8Array) => Promise<Uint8Array>;

/** @param text a file as age-keygen writes it @throws ArchiveError KEY (rejects), without the file's text */
export async function decryptWith(text: string): Promise<Decrypt> {
  const { Decrypter } = await import('age-encryption');
  const decrypter = new Decrypter();
  const lines = text.split('\n').map((line) => line.trim());
  const keys = lines.filter((line) => line !== '' && !line.startsWith('#'));
  const invalid = new ArchiveError(
    'KEY',
    'expected an unencrypted age identity file, with AGE-SECRET-KEY-… lines',
  );
  if (keys.length === 0) throw invalid;
  try {
    for (const key of keys) decrypter.addIdentity(key);
  } catch {
    throw invalid;
  }
  return (encrypted) => decrypter.decrypt(encrypted);
}
