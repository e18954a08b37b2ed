// The text of a key file, and errors that name a line of it.
import { type Bytes, escapeBytes, excerptOf, fromText } from '../bytes.ts';

const EXCERPT_LENGTH = 60;
const MAX_QUOTED_BYTES = 200;

/** Part of a file, escaped and shortened for an error message. */
export function shorten(bytes: Bytes): string {
  return excerptOf(bytes, 0, MAX_QUOTED_BYTES);
}

export class KeyFileError extends Error {
  override readonly name = 'KeyFileError';
}

export class Source {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  lineAt(offset: number): number {
    let line = 1;
    for (let at = this.text.indexOf('\n'); at !== -1 && at < offset; at = this.text.indexOf('\n', at + 1))
      line++;
    return line;
  }

  error(offset: number, problem: string): KeyFileError {
    return new KeyFileError(`line ${this.lineAt(offset)}: ${problem}`);
  }

  /** Also shows the start of the line, because the cause may be a Markdown fence or a no-break space. */
  syntaxError(offset: number, problem: string): KeyFileError {
    const start = offset === 0 ? 0 : this.text.lastIndexOf('\n', offset - 1) + 1;
    const [excerpt = ''] = this.text.slice(start, start + EXCERPT_LENGTH).split('\n', 1);
    return this.error(offset, `${problem}: "${escapeBytes(fromText(excerpt))}"`);
  }
}
