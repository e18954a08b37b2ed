// The libraries in imitations of jsdom and happy-dom. `npm run test:package` runs the same program in the real ones.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';
import { projectRoot } from '../harness/process.ts';

/** What a window has in place of Node.js's globals. Node.js does not take its signals for event targets. */
const WINDOW = `
  class AbortSignal {
    aborted = false;
    #listeners = new Set();
    addEventListener(_type, listener) { this.#listeners.add(listener); }
    removeEventListener(_type, listener) { this.#listeners.delete(listener); }
    throwIfAborted() { if (this.aborted) throw this.reason; }
    dispatchEvent(event) { for (const listener of this.#listeners) listener.call(this, event); }
  }
  class AbortController {
    signal = new AbortSignal();
    abort(reason = new DOMException('aborted', 'AbortError')) {
      if (!this.signal.aborted) Object.assign(this.signal, { aborted: true, reason }).dispatchEvent({ type: 'abort' });
    }
  }
  const vm = require('node:vm');
  const window = {
    AbortSignal,
    AbortController,
    document: { baseURI: 'http://localhost:3000/' },
    URL: class {},
    URLSearchParams: class {},
    ...vm.runInNewContext('({ ArrayBuffer, Uint8Array, Int32Array, Uint32Array, Float64Array })'),
  };`;

const PROGRAMS = {
  "replaced globals, as in Vitest's default pool": `
    Object.assign(globalThis, window);
    const entryPoints = ['client', 'server', 'testing'].map((name) => require('quorate/' + name));
    require('./test/package/smoke/dom.cjs').underDom(...entryPoints).then(() => console.log(typeof document));`,
  "a sandbox with only a window's globals, as in Jest": `
    const { createRequire, isBuiltin } = require('node:module');
    const { resolve } = require('node:path');
    const parsingContext = vm.createContext({
      ...window, process, Buffer, console, DOMException, atob, btoa,
      setTimeout: (...args) => Number(setTimeout(...args)),
      clearTimeout,
    });
    const modules = new Map();
    function load(file) {
      if (modules.has(file)) return modules.get(file).exports;
      const module = { exports: {} };
      modules.set(file, module);
      const source = require('node:fs').readFileSync(file, 'utf8');
      const inner = (name) => {
        if (name === 'node:module') return { createRequire: () => inner };
        return isBuiltin(name) ? require(name) : load(createRequire(file).resolve(name));
      };
      const run = vm.compileFunction(source, ['module', 'exports', 'require', '__filename'], { parsingContext, filename: file });
      run(module, module.exports, inner, file);
      return module.exports;
    }
    const entryPoints = ['client', 'server', 'testing'].map((name) => load(resolve('dist/cjs', name + '.js')));
    load(resolve('test/package/smoke/dom.cjs')).underDom(...entryPoints).then(() => console.log(typeof window.document));`,
};

describe('members and clients in a DOM environment', { concurrency: true }, () => {
  for (const [name, program] of Object.entries(PROGRAMS)) {
    test(`work with ${name}`, async () => {
      const options = { cwd: projectRoot, timeout: 120_000, killSignal: 'SIGKILL' } as const;
      const running = promisify(execFile)(process.execPath, [], options);
      running.child.stdin?.end(`{${WINDOW}${program}}`);
      const { stdout } = await running;
      assert.equal(stdout, 'object\n');
    });
  }
});
