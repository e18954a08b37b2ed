// The shell in which a test types the commands of a page.
import { Child } from '../harness/child.ts';

/** A shell that runs one command after the other. */
export class Shell {
  readonly #child: Child;
  #serial = 0;

  constructor(directory: string, [file, args]: [file: string, args: string[]] = ['bash', []]) {
    this.#child = new Child([file, ...args], { cwd: directory, isInteractive: true });
  }

  /** Runs a command. @returns what it printed, job messages of the shell left out */
  async run(command: string): Promise<string> {
    const marker = `--done-${this.#serial++}--`;
    const start = this.#child.output.length;
    this.#child.type(`${command}\necho ${marker}\n`);
    await this.#child.waitFor(`the end of: ${command}`, () => this.#child.output.includes(marker, start));
    return this.#child.output
      .slice(start)
      .replace(`${marker}\n`, '')
      .split('\n')
      .filter((line) => !/^\[\d+\]|^bash: line \d+: .*(Killed|Terminated)/.test(line))
      .join('\n');
  }

  /** Ends the shell and everything that it started. */
  async end(): Promise<void> {
    try {
      process.kill(-this.#child.pid, 'SIGKILL');
    } catch (error) {
      // Nothing may be left after a command has timed out.
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
    }
    await this.#child.ended;
  }
}

/** If the page shows a question, runs the command on a terminal and types the answer shown. */
export function answering(command: string, output: string): string {
  const answer = /\[y\/N\] (\w+)$/m.exec(output)?.[1];
  if (answer === undefined) return command;
  // The answer is typed ahead, so its echo is added where a person would see it.
  const onTerminal = `TERM=dumb script --echo never -qec ${quote(command)} /dev/null`;
  return `echo ${answer} | ${onTerminal} | sed 's/\\r$//; s|y/N] |&${answer}\\n|'`;
}

/** Quotes text as one word for the shell. */
export function quote(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
