// `npm run bench`: builds where needed, then measures; see bench/src/main.ts.
import { localRuntime } from './release/runtime.mjs';
import { setUp } from './setup.mjs';

setUp();
const measures = !process.argv.some((argument) => ['--help', '--render', '--show'].includes(argument));
if (measures && process.env.BENCH_NODE === undefined) process.env.BENCH_ARCHIVE_NODE = await localRuntime();
// In this process, so that a signal reaches the handlers that stop the members.
await import('../bench/dist/main.js');
