// The shell in which a test types the commands of a page.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';

const COMMAND_TIMEOUT_MS = 60_000;

/** A shell that runs one command after the other. */
export class Shell {
  readonly #process: ChildProcessWithoutNullStreams;
  #output = '';
  #serial = 0;

  constructor(directory: string, [file, args]: [file: string, args: string[]] = ['bash', []]) {
    this.#process = spawn(file, args, { cwd: directory, stdio: 'pipe', detached: true });
    for (const stream of [this.#process.stdout, this.#process.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        this.#output += chunk.toString();
      });
    }
  }

  /** Runs a command. @returns what it printed, job messages of the shell left out */
  async run(command: string): Promise<string> {
    const marker = `--done-${this.#serial++}--`;
    this.#output = '';
    this.#process.stdin.write(`${command}\necho ${marker}\n`);
    const deadline = performance.now() + COMMAND_TIMEOUT_MS;
    while (!this.#output.includes(marker)) {
      if (performance.now() > deadline) throw new Error(`no end of: ${command}\n${this.#output}`);
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
    return this.#output
      .replace(`${marker}\n`, '')
      .split('\n')
      .filter((line) => !/^\[\d+\]|^bash: line \d+: .*(Killed|Terminated)/.test(line))
      .join('\n');
  }

  /** Ends the shell and everything that it started. */
  async end(): Promise<void> {
    process.kill(-(this.#process.pid as number), 'SIGKILL');
    await new Promise((resolve) => this.#process.once('exit', resolve));
  }
}

/** Quotes text as one word for the shell. */
export function quote(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
