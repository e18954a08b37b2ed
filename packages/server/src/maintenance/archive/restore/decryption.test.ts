import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Encrypter, generateIdentity, identityToRecipient } from 'age-encryption';
import { decryptWith } from './decryption.ts';

test('any key of an identity file decrypts, among comments, blank lines and Windows line endings', async () => {
  const keys = [await generateIdentity(), await generateIdentity()];
  const decrypt = await decryptWith(`\ufeff# old\r\n${keys[0]}\r\n\r\n# new\n${keys[1]}\n`);
  for (const key of keys) {
    const encrypter = new Encrypter();
    encrypter.addRecipient(await identityToRecipient(key));
    assert.equal(String(Buffer.from(await decrypt(await encrypter.encrypt('data')))), 'data');
  }
});

test('a file without a valid key is refused, and its text is not repeated', async () => {
  for (const text of ['', '# a comment\n', 'AGE-SECRET-KEY-1BROKEN'])
    await assert.rejects(decryptWith(text), { code: 'KEY', message: /^(?!.*BROKEN)expected an unencrypted/ });
});
