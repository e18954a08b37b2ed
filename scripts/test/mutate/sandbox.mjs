// A copy of the built project, in which one mutant at a time is tested.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { getPriority, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { root } from '../../setup.mjs';
import { digest } from './candidates.mjs';

const CONTENTS = ['bin', 'deploy', 'dist', 'docs', 'package.json', 'packages', 'scripts', 'test'];

const LAUNCHER = 'dist/commands/run.js';
/** The commands normally run from bundles, which lack the mutation. Tests use `etcdctl` only as a client, so it keeps its own. */
const UNBUNDLING = `
  const runBundle = module.exports;
  const MAINS = { etcd: 'cli/dist/main.js', etcdutl: 'ctl/dist/etcdutl-main.js' };
  module.exports = (name) => (name in MAINS ? import('../../packages/' + MAINS[name]) : runBundle(name));`;

/** @typedef {Pick<import('./candidates.mjs').Mutant, 'file' | 'start' | 'end' | 'replacement'>} Edit */

/**
 * @typedef {object} Check
 * @property {string[]} args of Node.js
 * @property {boolean} [usesCommands] whether the commands that it starts must have the mutation too
 * @property {boolean} [usesWorkers] the same for its worker threads
 */

/** Linux schedules each session as a group of its own, so a detached process would otherwise escape `nice`. */
function inheritNiceness(pid) {
  try {
    if (getPriority() > 0) writeFileSync(`/proc/${pid}/autogroup`, String(getPriority()));
  } catch {
    // There are no such groups, or the process has exited.
  }
}

export class Sandbox {
  path = mkdtempSync(join(tmpdir(), 'mutate-'));
  #child;
  #launcher = readFileSync(join(root, LAUNCHER), 'utf8');

  constructor() {
    process.on('exit', () => {
      this.#kill();
      rmSync(this.path, { recursive: true, force: true });
    });
    // The judging tests do not read the source maps and declarations, which are most of the files.
    const copy = `tar -c --exclude='*.map' --exclude='*.d.ts' "$@" | tar -x -C "$0"`;
    execFileSync('bash', ['-o', 'pipefail', '-c', copy, this.path, ...CONTENTS], { cwd: root });
    mkdirSync(join(this.path, 'tmp'));
    // Some tests act as other users, who must reach their temporary directories.
    chmodSync(this.path, 0o711);
    const [libraries, links] = [root, this.path].map((folder) => join(folder, 'node_modules'));
    mkdirSync(links);
    // The workspaces' links are relative, so their copies lead into the sandbox.
    for (const name of readdirSync(libraries)) {
      if (name === '@quorate') execFileSync('cp', ['-a', join(libraries, name), links]);
      else symlinkSync(join(libraries, name), join(links, name));
    }
  }

  /** @type {(file: string) => string} */
  digestOf(file) {
    return digest(readFileSync(join(this.path, file)));
  }

  /** @type {<T>(edits: Edit[], work: () => Promise<T>) => Promise<T>} */
  async edited(edits, work) {
    const files = new Set(edits.map(({ file }) => file));
    const originals = new Map([...files].map((file) => [file, readFileSync(join(this.path, file), 'utf8')]));
    const edited = new Map(originals);
    for (const { file, start, end, replacement } of edits.toSorted((a, b) => b.start - a.start))
      edited.set(file, edited.get(file).slice(0, start) + replacement + edited.get(file).slice(end));
    const write = (texts) => {
      for (const [file, text] of texts) writeFileSync(join(this.path, file), text);
    };
    write(edited);
    return work().finally(() => write(originals));
  }

  /**
   * Runs Node.js until its first failed test, which the outcome names.
   * @type {(check: Check, timeoutMs: number) => Promise<'passed' | 'hung' | `failed${string}`>}
   */
  async run({ args, usesCommands, usesWorkers }, timeoutMs) {
    writeFileSync(join(this.path, LAUNCHER), this.#launcher + (usesCommands ? UNBUNDLING : ''));
    const preloads = usesWorkers ? [] : ['--require=./scripts/test/workers.cjs'];
    this.#child = spawn(process.execPath, ['--test-reporter=tap', ...preloads, ...args], {
      cwd: this.path,
      detached: true,
      stdio: ['ignore', 'pipe', 'ignore'],
      env: {
        ...process.env,
        // Node.js then compiles only the file that has changed.
        NODE_COMPILE_CACHE: join(this.path, 'compiled'),
        NODE_EXTRA_CA_CERTS: undefined,
        QUORATE_BUILT: this.path,
        QUORATE_OVERWRITE_RELEASED: '1',
        QUORATE_TOOLS: process.env.QUORATE_TOOLS ?? join(root, '.cache/tools'),
        TMPDIR: join(this.path, 'tmp'),
      },
    });
    inheritNiceness(this.#child.pid);
    let outcome;
    const end = (reason) => {
      outcome ??= reason;
      this.#kill();
    };
    const timer = setTimeout(end, timeoutMs, 'hung');
    createInterface(this.#child.stdout).on('line', (line) => {
      const name = /^\s*not ok \d+ - (.*)/.exec(line)?.[1];
      if (name !== undefined) end(`failed: ${name}`);
    });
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
