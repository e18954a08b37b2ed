// Editors and shells save a password with a byte order mark or a final line break, which its owner did not type.
import { encodingOf } from './text-encoding.ts';

/** `stream` drops an odd last byte, which is the newline that a tool has appended to UTF-16. */
function decode(bytes: Buffer): string {
  const encoding = encodingOf(bytes);
  return encoding === 'utf-8' ? bytes.toString() : new TextDecoder(encoding).decode(bytes, { stream: true });
}

/** @param saved a file's bytes, or the result of reading them as UTF-8, which preserves only the ASCII characters of UTF-16 */
export function typedPassword(saved: Buffer | string): string {
  const text = Buffer.isBuffer(saved) ? decode(saved) : String(saved);
  const isUtf16 = text.startsWith('\ufffd\ufffd') && text.includes('\0');
  return (isUtf16 ? text.slice(2).replaceAll('\0', '') : text).replace(/^\ufeff|[\r\n]\s*$/g, '');
}

/** Why a new password may differ from the intended one. It does not reveal the password. */
export function passwordWarning(password: string): string | undefined {
  if (password !== password.trim())
    return 'the password has leading or trailing spaces, which are part of it';
  if (password.includes('\ufffd')) return 'the password is not valid UTF-8, so typing it will not log in';
  return undefined;
}
