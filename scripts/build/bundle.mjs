// Builds dist/, which is what the package ships: the library entry points and their worker threads, and the commands
// that bin/ runs.
//
// All ES modules land in one folder, so `new URL('./name-worker.js', import.meta.url)` finds a worker from any chunk.
// The CommonJS chunks in dist/cjs find it one level up.

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { filesUnder } from '../setup.mjs';
import { buildCommands, COMMANDS_FOLDER } from './bundle/commands.mjs';
import { copiedJose, ES_ONLY_LIBRARIES, toCommonJs, withCopiedX509 } from './bundle/commonjs.mjs';
import { declarations } from './bundle/declarations.mjs';
import { bundle, compiled, dist, workers } from './bundle/esbuild.mjs';
import { asciiComments } from './bundle/footprint.mjs';
import { externalLibraries, licenses } from './bundle/libraries.mjs';
import { nodeGlobals } from './bundle/node-globals.mjs';
import { addTracedFiles } from './bundle/traced-files.mjs';
import { unmockedImports } from './bundle/unmocked-imports.mjs';
import { buildConsole } from './console.mjs';

const commonJs = join(dist, 'cjs');
const types = join(dist, 'types');
const LIBRARIES = ['client', 'server', 'testing'];

/** Replaces a changed file atomically, because commands may start during a build. */
function write(path, text) {
  if (existsSync(path) && readFileSync(path, 'utf8') === text) return;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.${process.pid}`, text);
  renameSync(`${path}.${process.pid}`, path);
}

await buildConsole();
const [commands, ...results] = await Promise.all([
  buildCommands(bundle, workers),
  bundle(Object.fromEntries(LIBRARIES.map((name) => [name, compiled(name, 'index.js')])), {
    ...nodeGlobals,
    plugins: [unmockedImports, copiedJose, externalLibraries],
  }),
  bundle(workers, { splitting: false }),
  bundle(ES_ONLY_LIBRARIES, {
    ...nodeGlobals,
    splitting: false,
    format: 'cjs',
    outdir: commonJs,
    plugins: [],
  }),
]);
const outputs = new Map([
  ...results.flatMap(({ outputFiles }) => outputFiles.map(({ path, text }) => [path, asciiComments(text)])),
  ...(await toCommonJs(results[0].outputFiles, commonJs)),
  ...(await declarations(LIBRARIES, types)),
  ...commands.files,
  ...[commonJs, types, COMMANDS_FOLDER].map((folder) => [
    join(folder, 'package.json'),
    '{ "type": "commonjs" }\n',
  ]),
  [join(dist, 'licenses.txt'), licenses([...results, ...commands.results])],
]);
for (const { path } of [...results[0].outputFiles, ...results[1].outputFiles])
  outputs.set(path, withCopiedX509(outputs.get(path)));
addTracedFiles(outputs, dist, Object.keys(workers));
for (const [path, text] of outputs) write(path, text);
const isCache = (path) => path.startsWith(join(COMMANDS_FOLDER, 'cache'));
for (const path of filesUnder(dist)) if (!outputs.has(path) && !isCache(path)) rmSync(path, { force: true });
// The script reports its own failure, and the commands work without the caches.
spawnSync(process.execPath, [join(COMMANDS_FOLDER, 'compile.js')], { stdio: 'inherit' });
