// Keeps the bundle small in the memory of the process that loads it.

const COMMENT_LINE = /^ *(\/\/|\/?\*).*/gm;
const escaped = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;

/**
 * V8 keeps the source of every module, at two bytes a character if any one character needs them. esbuild escapes such
 * characters in strings, but not in comments.
 */
export function asciiComments(source) {
  return source.replace(COMMENT_LINE, (line) => line.replace(/[\u0080-\uffff]/g, escaped));
}
