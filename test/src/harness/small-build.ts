// A copy of the `etcd` command whose limits are small, for the code that the simulator does not run. The copy's scripts start with
// probes installed; the product has no flag or variable that does this.
import assert from 'node:assert/strict';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { drawLimits, SIMULATED_LIMITS, UNSIMULATED_LIMITS } from '@quorate/simulator';
import { projectRoot } from './tools.ts';

/** With these, clients would see a shorter v2 history than Go etcd's, expired tokens, and refusals. */
const VISIBLE = ['V2_HISTORY_BYTES', 'MAX_SIMPLE_TOKENS', 'maxQueuedBytes'];
const CHOICES = Object.fromEntries(
  Object.entries({ ...SIMULATED_LIMITS, ...UNSIMULATED_LIMITS }).filter(([name]) => !VISIBLE.includes(name)),
);
const SHARE = 0.5;
/** These lead to the marks that start with `real member: `. */
const ALWAYS = {
  hashSliceBytes: 200,
  pacedHashSliceBytes: 200,
  defragmentSliceRecords: 5,
  V2_NODES_PER_SLICE: 2,
  leavesPerStep: 1,
};

export interface SmallBuild {
  readonly program: [string, ...string[]];
  readonly limits: Readonly<Record<string, number>>;
  /** The coverage marks that its processes have reached. */
  marks(): string[];
}

/** The copy is deleted when this process exits. */
export function smallBuild(seed: number): SmallBuild {
  const limits = { ...drawLimits(seed, CHOICES, SHARE), ...ALWAYS };
  // Within the project, it finds the libraries.
  mkdirSync(join(projectRoot, '.cache'), { recursive: true });
  const folder = mkdtempSync(join(projectRoot, '.cache', 'small-build-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  cpSync(join(projectRoot, 'bin'), join(folder, 'bin'), { recursive: true });
  const commands = join(folder, 'dist', 'commands');
  cpSync(join(projectRoot, 'dist', 'commands'), commands, {
    recursive: true,
    filter: (path) => basename(path) !== 'cache',
  });
  const marksFile = join(folder, 'marks');
  const probes = `var probes = {
    limits: ${JSON.stringify(limits)},
    marks: { seen: new Set(), add(name) {
      if (!this.seen.has(name)) process.getBuiltinModule('fs').appendFileSync(${JSON.stringify(marksFile)}, name + '\\n');
      this.seen.add(name);
    } },
  }`;
  for (const name of readdirSync(commands).filter((file) => file.endsWith('.script.js'))) {
    const text = readFileSync(join(commands, name), 'utf8');
    if (name !== 'etcd.script.js' && !/function\s+(tunable|coverageMark)\(/.test(text)) continue;
    const parts = text.split(/\bvar\s+probes\b/);
    assert.equal(parts.length, 2, `${name} declares the probes once`);
    writeFileSync(join(commands, name), parts.join(probes));
  }
  return {
    program: [process.execPath, join(folder, 'bin', 'etcd')],
    limits,
    marks: () => (existsSync(marksFile) ? readFileSync(marksFile, 'utf8').trimEnd().split('\n') : []),
  };
}
