// A copy of the built project, in which one mutant at a time is tested.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { root } from '../../setup.mjs';

const CONTENTS = [
  'bin',
  'deploy',
  'dist',
  'docs',
  'node_modules',
  'package.json',
  'packages',
  'scripts',
  'test',
];

export class Sandbox {
  path = mkdtempSync(join(tmpdir(), 'mutate-'));
  #child;

  constructor() {
    process.on('exit', () => {
      this.#kill();
      rmSync(this.path, { recursive: true, force: true });
    });
    execFileSync('cp', ['-a', ...CONTENTS, this.path], { cwd: root });
    mkdirSync(join(this.path, 'tmp'));
  }

  /** @type {<T>(mutant: import('./candidates.mjs').Mutant, work: () => Promise<T>) => Promise<T>} */
  async mutated({ file, start, end, replacement }, work) {
    const path = join(this.path, file);
    const text = readFileSync(path, 'utf8');
    writeFileSync(path, text.slice(0, start) + replacement + text.slice(end));
    return work().finally(() => writeFileSync(path, text));
  }

  /**
   * Runs Node.js until its first failed test.
   * @type {(args: string[], timeoutMs: number, env?: object) => Promise<'passed' | 'failed' | 'hung'>}
   */
  async run(args, timeoutMs, env) {
    this.#child = spawn(process.execPath, ['--test-reporter=tap', ...args], {
      cwd: this.path,
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore'],
      env: {
        ...process.env,
        // Node.js 22 and later then compile only the file that has changed.
        NODE_COMPILE_CACHE: join(this.path, 'compiled'),
        NODE_EXTRA_CA_CERTS: undefined,
        QUORATE_BUILT: this.path,
        QUORATE_OVERWRITE_RELEASED: '1',
        QUORATE_TOOLS: process.env.QUORATE_TOOLS ?? join(root, '.cache/tools'),
        TMPDIR: join(this.path, 'tmp'),
        ...env,
      },
    });
    let outcome;
    const end = (reason) => {
      outcome ??= reason;
      this.#kill();
    };
    const timer = setTimeout(end, timeoutMs, 'hung');
    createInterface(this.#child.stdout).on('line', (line) => /^\s*not ok /.test(line) && end('failed'));
    const [code] = await once(this.#child, 'exit');
    clearTimeout(timer);
    end(code === 0 ? 'passed' : 'failed');
    return outcome;
  }

  /** Ends the test together with the processes that it has started. */
  #kill() {
    if (this.#child === undefined) return;
    this.#child.stdout.destroy();
    try {
      process.kill(-this.#child.pid, 'SIGKILL');
    } catch (error) {
      if (error.code !== 'ESRCH') throw error;
    }
    this.#child = undefined;
  }
}
