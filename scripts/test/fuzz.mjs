// `npm run fuzz -- [TARGETS]`: fuzzes the parsers of untrusted input, starting from test/fuzz/corpus.
//   --inputs N    inputs per target (default 100000)     --minutes M   a time limit instead
//   --jobs J      concurrent targets (default 1)         --seed S      the random seed
//   --save        add new inputs to the corpus           --failures D  directory for failing inputs (fuzz-failures)
//   --list        print the targets                      --no-build    skip the build
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../setup.mjs';

const args = process.argv.slice(2);
if (!args.includes('--no-build')) {
  const compiler = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
  const build = spawnSync(process.execPath, [compiler, '-b', 'test'], { cwd: root, stdio: 'inherit' });
  if (build.status !== 0) process.exit(build.status ?? 1);
}
process.argv = [...process.argv.slice(0, 2), ...args.filter((word) => word !== '--no-build')];
await import(new URL('../../test/dist/fuzz/main.js', import.meta.url).href);
