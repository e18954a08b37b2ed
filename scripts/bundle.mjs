// Builds dist/, which is what the package ships and what bin/ runs: the commands, the library entry points and the
// worker threads. Libraries from the registry are not bundled; they are dependencies of the root package.
//
// All JavaScript lands in one folder, so `new URL('./name-worker.js', import.meta.url)` finds a worker from any chunk.

import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { build } from 'esbuild';
import { buildConsole } from './build-console.mjs';
import { declarations } from './bundle/declarations.mjs';
import { filesUnder, root } from './setup.mjs';

const dist = join(root, 'dist');
const compiled = (name, file = '') => join(root, 'packages', name, 'dist', file);
const LIBRARIES = ['client', 'server', 'testing'];

const workers = readdirSync(join(root, 'packages'))
  .flatMap((name) => filesUnder(compiled(name)))
  .filter((file) => file.endsWith('-worker.js'));

const externalLibraries = {
  name: 'external-libraries',
  setup({ onResolve }) {
    onResolve({ filter: /^[^./]/ }, ({ path, kind }) =>
      kind === 'entry-point' || path.startsWith('@quorate/') ? undefined : { path, external: true },
    );
  },
};

/** Entry points of one call share chunks when `splitting` is on. @returns [path, text] pairs */
async function bundle(entryPoints, { splitting }) {
  const { outputFiles } = await build({
    entryPoints,
    splitting,
    absWorkingDir: root,
    outdir: dist,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node20.19',
    logLevel: 'warning',
    write: false,
    plugins: [externalLibraries],
  });
  return outputFiles.map(({ path, text }) => [path, text]);
}

/** Replaces a changed file atomically, because commands may start during a build. */
function write(path, text) {
  if (existsSync(path) && readFileSync(path, 'utf8') === text) return;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.${process.pid}`, text);
  renameSync(`${path}.${process.pid}`, path);
}

await buildConsole();
const groups = await Promise.all([
  bundle({ etcd: compiled('etcd', 'main.js') }, { splitting: true }),
  bundle(
    { etcdctl: compiled('ctl', 'etcdctl-main.js'), etcdutl: compiled('ctl', 'etcdutl-main.js') },
    { splitting: true },
  ),
  bundle(Object.fromEntries(LIBRARIES.map((name) => [name, compiled(name, 'index.js')])), {
    splitting: true,
  }),
  bundle(Object.fromEntries(workers.map((file) => [basename(file, '.js'), file])), { splitting: false }),
]);
const outputs = new Map([...groups.flat(), ...declarations(LIBRARIES, join(dist, 'types'))]);
for (const [path, text] of outputs) write(path, text);
for (const path of filesUnder(dist)) if (!outputs.has(path)) rmSync(path, { force: true });
