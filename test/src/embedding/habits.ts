// What applications do to the process that they share with a member: the rows of independence.long.test.ts.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { mock } from 'node:test';
import { fillThreadPool } from '@quorate/base/testing';
import type { RunningMember, StartOptions } from '@quorate/server';

export interface Habit {
  readonly nodeOptions?: string;
  readonly options?: Partial<StartOptions>;
  beforeImport?(): void;
  beforeStart?(): void;
  /** @returns a function that ends the habit, and makes its own assertions */
  begin?(member: RunningMember): () => unknown;
  /** The activities that wait for the end of the habit. */
  readonly delays?: readonly string[];
  /** The activities that fail, with their errors. */
  readonly refuses?: Readonly<Record<string, RegExp>>;
}

const HEAP_MIB = 128;
const AGENT = `data:text/javascript,import{isMainThread}from'node:worker_threads';if(!isMainThread)throw(Error('preloaded'))`;

function mockFiles(): () => void {
  const calls: string[] = [];
  for (const exports of [fs, fs.promises]) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(exports))) {
      if (typeof value !== 'function' || !/^[a-z]/.test(name)) continue;
      Reflect.set(exports, name, (...args: unknown[]) => {
        // Node.js builds some of its functions from others, and LMDB has its own import.
        const caller = new Error().stack?.split('\n')[2] ?? '';
        if (/node:|node_modules/.test(caller)) return value(...args);
        calls.push(name + caller);
        throw new Error(`${name} is mocked`);
      });
    }
  }
  syncBuiltinESMExports();
  return () => assert.deepEqual(calls, []);
}

/** As a tracing agent does, which keeps none of the functions' properties. */
function wrapFiles(): void {
  for (const exports of [fs, fs.promises]) {
    for (const [name, { value }] of Object.entries(Object.getOwnPropertyDescriptors(exports))) {
      if (typeof value === 'function' && /^[a-z]/.test(name))
        Reflect.set(exports, name, (...args: unknown[]) => value(...args));
    }
  }
  syncBuiltinESMExports();
}

const RELATIVE_PATHS = {
  'wal-dir': 'data/log',
  'listen-client-urls': 'unix://client:1',
  'audit-log': 'audit.log',
  'backup-dir': 'backups',
};

export const HABITS: Readonly<Record<string, Habit>> = {
  'mocks modules': {
    beforeImport: () => void mock.method(fs, 'mkdirSync', () => {}),
    begin: mockFiles,
  },
  'wraps node:fs, and changes and renames its directory': {
    options: { flags: RELATIVE_PATHS },
    beforeImport: wrapFiles,
    beforeStart: () => process.chdir(fs.mkdtempSync('app')),
    begin() {
      const directory = process.cwd();
      process.chdir(fs.mkdtempSync('job'));
      fs.renameSync(directory, `${directory}.previous`);
      return () =>
        assert.deepEqual(
          [fs.readdirSync('.'), fs.existsSync('../client:1'), fs.existsSync(directory)],
          [[], false, false],
        );
    },
  },
  'nearly fills the heap': {
    nodeOptions: `--max-old-space-size=${HEAP_MIB} --max-semi-space-size=1`,
    begin({ client }) {
      const kept = Array.from({ length: 0.75 * HEAP_MIB }, () => Array(2 ** 17).fill(0.5));
      // The refusal shows that the member finds the heap full.
      const refusal = assert.rejects(client.watchKey('k'.repeat(60_000)).ready, /memory/);
      return () => refusal.then(() => kept.splice(0));
    },
  },
  'fills the thread pool': {
    begin: () => fillThreadPool(fs.mkdtempSync('pool')),
    delays: ['a defragmentation'],
  },
  'has preloads': {
    // A thread cannot be given `--title`.
    nodeOptions: `--title=application --import "${AGENT}"`,
    begin: () => () => assert.ok(process.env['NODE_OPTIONS']?.includes(AGENT)),
  },
  'fakes the timers': {
    // The warning is about `mock.timers`.
    nodeOptions: '--disable-warning=ExperimentalWarning',
    // As in the guide, the fake timers advance by themselves.
    beforeStart() {
      setInterval(() => mock.timers.tick(20), 20).unref();
      mock.timers.enable({ apis: ['Date', 'setTimeout', 'setInterval'], now: new Date('2040-01-01') });
    },
  },
  'deletes the folder first': {
    begin({ dataDir }) {
      fs.rmSync(dataDir, { recursive: true, maxRetries: 5 });
      return () => assert.equal(fs.existsSync(dataDir), false);
    },
    // These writes would be lost.
    refuses: {
      writing: /files-lost/,
      'a new WAL segment': /files-lost/,
      'a defragmentation': /\/quorate-test-.* was deleted/,
    },
  },
};
