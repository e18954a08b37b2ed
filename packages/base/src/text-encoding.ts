// Chooses the encoding for `TextDecoder`. The console uses this file too, so it imports nothing.

/** UTF-16 if the text starts with its byte order mark, as Windows PowerShell writes it, and otherwise UTF-8. */
export function encodingOf([first, second]: Iterable<number>): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  return first === 0xfe && second === 0xff ? 'utf-16be' : 'utf-8';
}
