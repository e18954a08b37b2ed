/** `dump-logs --stream-decoder`: a program that reads one hex-encoded entry per line and prints `status|text` for each. */
import type { ChildProcessByStdio } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { spawnable } from '../cli/batch-file.ts';
import { ExitCode, ExitError } from '../cli/exit.ts';

export class StreamDecoder {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #lines: AsyncIterator<string>;
  #failure: string | undefined;

  /** @param command the program and its arguments, separated by spaces; no shell interprets them */
  constructor(command: string) {
    const { file, args, spawn } = spawnable(command.split(/ +/));
    this.#child = spawn(file, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    const onError = ({ message }: Error): void => {
      this.#failure ??= message;
    };
    this.#child.on('error', onError).stdin.on('error', onError);
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  /** The status and text columns for an entry. @throws ExitError (rejects) */
  async decode(data: Uint8Array): Promise<string[]> {
    this.#child.stdin.write(`${Buffer.from(data).toString('hex')}\n`);
    const line = await this.#lines.next();
    if (line.done === true)
      throw new ExitError(
        ExitCode.Error,
        `--stream-decoder failed: ${this.#failure ?? 'it exited before the last entry'}`,
      );
    return (
      /^([^|]*)\|(.*)$/s.exec(line.value)?.slice(1) ?? [
        'decoder output format is not right, print output anyway',
        line.value,
      ]
    );
  }

  close(): void {
    this.#child.stdin.end();
  }
}
