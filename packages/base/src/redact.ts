// Removes possible secrets from user input before it is repeated in a message, a log or a page.

/** Stands for the value of a secret setting. */
export const HIDDEN = '(hidden)';

/** URLs or addresses without their `user:password@`. A password may contain any character, so it errs on the side of hiding. */
export function withoutUserInfo(text: string): string {
  return text.includes(':') ? text.replace(/^(\[?(?:[a-z]+:\/\/)?).*@/is, '$1***@') : text;
}

/** An unrecognized command-line word, up to where a value or a password may begin. */
export function withoutValue(word: string): string {
  return withoutUserInfo(word).replace(/^(-*[^-=:\s][^=:\s]*(?:[=\s]|:(?!\/\/))).+/s, '$1...');
}
