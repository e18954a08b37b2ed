import assert from 'node:assert/strict';
import { test } from 'node:test';
import { passwordWarning, typedPassword } from './typed-password.ts';

test('a saved password loses its byte order mark and its final line breaks, and nothing else', () => {
  for (const end of ['', '\n', '\r\n', '\r', '\n\n', '\n \n']) {
    const files = (text: string): Buffer[] => {
      const utf16 = (): Buffer => Buffer.from(`\ufeff${text}${end}`, 'utf16le');
      return [Buffer.from(text + end), Buffer.from(`\ufeff${text}${end}`), utf16(), utf16().swap16()];
    };
    for (const file of files(' pä\nß ')) assert.equal(typedPassword(file), ' pä\nß ');
    for (const file of files('a b')) assert.equal(typedPassword(file.toString()), 'a b');
  }
});

test('spaces at either end and invalid UTF-8 get a warning', () => {
  for (const text of ['a ', 'a\t', ' a', 'a\u00a0']) assert.match(passwordWarning(text) ?? '', /spaces/);
  assert.match(passwordWarning(typedPassword(Buffer.from('ä', 'latin1'))) ?? '', /UTF-8/);
  assert.equal(passwordWarning('ä b'), undefined);
});
