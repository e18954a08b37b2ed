// `npm run bench`: builds where needed, then measures; see bench/src/main.ts.
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { localRuntime } from './release/runtime.mjs';
import { root, setUp } from './setup.mjs';

setUp();
const measures = !process.argv.some((argument) => ['--help', '--render', '--show'].includes(argument));
if (measures && process.env.BENCH_NODE === undefined) process.env.BENCH_ARCHIVE_NODE = await localRuntime();
const { status } = spawnSync(
  process.execPath,
  [join(root, 'bench', 'dist', 'main.js'), ...process.argv.slice(2)],
  {
    stdio: 'inherit',
  },
);
process.exitCode = status ?? 1;
