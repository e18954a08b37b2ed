// Runs the workload with test/power-loss/recorder.c preloaded.
import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { type Operation, readJournal } from './journal.ts';

const run = promisify(execFile);
const source = fileURLToPath(new URL('../../power-loss/recorder.c', import.meta.url));
const workload = fileURLToPath(new URL('workload.js', import.meta.url));

/** Why nothing can be recorded here, or false. */
export function whyNot(): string | false {
  if (process.platform !== 'linux') return 'writes are recorded by a preloaded library, on Linux only';
  return spawnSync('cc', ['--version']).status === 0 ? false : 'there is no C compiler (cc)';
}

export class Recorder {
  private readonly library: string;
  private readonly data: string;
  private readonly journal: string;

  /** Everything is kept in `directory`, which has no links in its path. */
  constructor(directory: string) {
    this.library = join(directory, 'recorder.so');
    this.data = join(directory, 'data');
    this.journal = join(directory, 'journal');
  }

  async compile(): Promise<void> {
    const options = ['-std=gnu11', '-O1', '-Wall', '-Wextra', '-Werror', '-shared', '-fPIC'];
    await run('cc', [...options, '-o', this.library, source, '-ldl', '-lpthread']);
  }

  async record(seed: number, commits: number, kind: 'usual' | 'fragmented' = 'usual'): Promise<Operation[]> {
    const { data, journal } = this;
    rmSync(data, { recursive: true, force: true });
    rmSync(journal, { force: true });
    mkdirSync(data);
    const env = {
      ...process.env,
      LD_PRELOAD: this.library,
      POWER_LOSS_DIRECTORY: data,
      POWER_LOSS_JOURNAL: journal,
      UV_USE_IO_URING: '0', // writes by system call alone
    };
    await run(process.execPath, [workload, data, String(seed), String(commits), kind], { env });
    return readJournal(journal, data);
  }

  clear(): void {
    for (const path of [this.library, this.data, this.journal])
      rmSync(path, { recursive: true, force: true });
  }
}
