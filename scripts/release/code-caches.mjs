// Compiles an archive's scripts with the archive's own Node.js: V8 rejects a cache from another architecture.
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { filesUnder } from '../setup.mjs';
import { makePortable } from './portable.mjs';
import { run } from './tools.mjs';

/** Without these, the bytes depend on the hash seed. A command still draws its own seed. */
const REPRODUCIBLE = ['--predictable', '--random-seed=1'];
/** Enough MiB to compile everything without a garbage collection. */
const LARGE_HEAP = ['--initial-old-space-size=512', '--min-semi-space-size=128', '--max-semi-space-size=128'];
const COMPILER = fileURLToPath(new URL('compile-without-gc.cjs', import.meta.url));

const MACHINES = { x64: { qemu: 'x86_64', debian: 'amd64' }, arm64: { qemu: 'aarch64', debian: 'arm64' } };

async function runOn(cpu, node, args, cwd) {
  const variables = { NODE_OPTIONS: undefined, NODE_V8_COVERAGE: undefined };
  if (cpu === process.arch) return run(node, args, cwd, variables);
  const { qemu, debian } = MACHINES[cpu];
  try {
    return await run(`qemu-${qemu}-static`, ['-L', `/usr/${qemu}-linux-gnu`, node, ...args], cwd, variables);
  } catch (cause) {
    const packages = `qemu-user-static and libstdc++6-${debian}-cross`;
    throw new Error(`cannot compile for ${debian}, which needs Debian's ${packages}: ${cause.message}`, {
      cause,
    });
  }
}

/** @returns [script's name, its code cache] for each script of the startup profile, and leaves `lib` as it was */
export async function codeCaches(lib, cpu) {
  const node = join(lib, 'portable-node');
  const commands = join(lib, 'dist', 'commands');
  writeFileSync(node, makePortable(readFileSync(join(lib, 'node')), cpu), { mode: 0o755 });
  await runOn(cpu, node, [...REPRODUCIBLE, ...LARGE_HEAP, COMPILER], commands);
  const caches = filesUnder(join(commands, 'cache'))
    .sort()
    .map((file) => {
      // An executable needs neither of the copies that cache-file.cjs compares with.
      const source = readFileSync(join(commands, `${basename(file)}.script.js`));
      const twice = readFileSync(file).subarray(source.length);
      return [basename(file), twice.subarray(twice.length / 2)];
    });
  for (const path of [node, join(commands, 'cache')]) rmSync(path, { recursive: true });
  return caches;
}
