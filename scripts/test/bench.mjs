// `npm run bench`: builds where needed, then measures; see bench/src/main.ts.
import { spawnSync } from 'node:child_process';
import { localRuntime } from '../release/runtime.mjs';
import { root, setUp } from '../setup.mjs';

setUp();
const measures = !process.argv.some((argument) => ['--help', '--render', '--show'].includes(argument));
if (measures && process.env.BENCH_NODE === undefined) process.env.BENCH_ARCHIVE_NODE = await localRuntime();
// The members start from code caches, as the download's do.
const node = process.env.BENCH_NODE ?? process.env.BENCH_ARCHIVE_NODE;
if (measures) spawnSync(node, [`${root}/dist/commands/compile.js`], { stdio: 'inherit' });
// In this process, so that a signal reaches the handlers that stop the members.
await import('../../bench/dist/main.js');
