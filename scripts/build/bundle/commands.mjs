// Builds dist/commands: one script for each command and worker, and what runs and compiles them. See DESIGN.md.
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { basename, join } from 'node:path';
import { root } from '../../setup.mjs';
import { directImports } from './direct-imports.mjs';
import { externalLibraries } from './libraries.mjs';
import { SCRIPT_FORMAT, SCRIPT_START } from './script-format.mjs';
import { positionsOf, readProfile } from './startup-profile.mjs';

export const COMMANDS_FOLDER = join(root, 'dist', 'commands');

const PROGRAMS = {
  etcd: './packages/cli/dist/main.js',
  etcdctl: './packages/ctl/dist/etcdctl-main.js',
  etcdutl: './packages/ctl/dist/etcdutl-main.js',
};

const CONSOLE_FILES = './packages/console/dist/assets';

/** These are large and rarely used, so each is a separate script, as are `AWS_PROVIDERS` and each of the console's files. */
const OPTIONAL = ['@quorate/admin/kubernetes', 'age-encryption', 'jose', 'pprof-format', 'prom-client'];

const AWS_PROVIDERS = './packages/server/dist/maintenance/archive/stores/aws-providers.js';

const scriptName = (path) => basename(path).replace(/\.m?js$/, '');

const optionalScripts = {
  name: 'optional-scripts',
  setup({ onResolve }) {
    const filter = new RegExp(`^(${OPTIONAL.join('|')}|\\./assets/ui-.*|\\./aws-providers\\.js)$`);
    onResolve({ filter }, ({ path }) => ({ path: scriptName(path), external: true }));
  },
};

/** The loader delays a built-in module only if its name has the prefix. */
const prefixedBuiltIns = {
  name: 'prefixed-built-ins',
  setup({ onResolve }) {
    onResolve({ filter: /^\w+$/ }, ({ path }) =>
      isBuiltin(path) ? { path: `node:${path}`, external: true } : undefined,
    );
  },
};

const LEFT_OUT =
  'class { constructor() { throw new Error("left out by scripts/build/bundle/commands.mjs"); } }';

/** The store holds plain bytes and has its own cache. These libraries are most of the time that `lmdb` takes to load. */
const LMDB_REPLACEMENTS = {
  msgpackr: `export const Encoder = ${LEFT_OUT};`,
  'weak-lru-cache': `export const WeakLRUCache = ${LEFT_OUT};`,
  'node-gyp-build-optional-packages': 'export default () => require("addon:lmdb");',
};

const smallLmdb = {
  name: 'small-lmdb',
  setup({ onResolve, onLoad }) {
    const filter = new RegExp(`^(${Object.keys(LMDB_REPLACEMENTS).join('|')})$`);
    onResolve({ filter }, ({ path }) => ({ path, namespace: 'replaced' }));
    onResolve({ filter: /^(addon|bun):/ }, ({ path }) => ({ path, external: true }));
    onLoad({ filter, namespace: 'replaced' }, ({ path }) => ({ contents: LMDB_REPLACEMENTS[path] }));
  },
};

const SCRIPT = {
  ...SCRIPT_FORMAT,
  outdir: COMMANDS_FOLDER,
  entryNames: '[name].script',
  define: { 'import.meta.url': '__moduleUrl' },
  banner: {
    js: `${SCRIPT_FORMAT.banner.js}"use strict";const __moduleUrl = require("node:url").pathToFileURL(__filename).href;`,
  },
};

/** What the commands import statically, and an application's bundler therefore includes. */
const BUNDLED_LIBRARIES = ['@opentelemetry/api', 'yaml'];

/** Wraps run.js so that a bundler sees only the literal names in `MODULES`. An ES bundle has no `require` or `__filename`. */
function forBundlers(names) {
  const modules = [
    ...names.map((name) => `  "${name}": () => require("./${name}.script.js"),`),
    ...BUNDLED_LIBRARIES.map((name) => `  "${name}": () => require("${name}"),`),
  ];
  const banner = `"use strict";
const builtIn = process.getBuiltinModule;
const self = typeof __filename === "string" ? builtIn("path").resolve(__filename) : builtIn("fs").realpathSync(process.argv[1]);
(function (require, __dirname, MODULES) {`;
  const footer = `})(builtIn("module").createRequire(self), builtIn("path").dirname(self), {\n${modules.join('\n')}\n});`;
  return { banner: { js: banner }, footer: { js: footer } };
}

/** Where the profile's functions are in each script. Finding them is slow, so the last build's results are reused. */
function startupFile(scripts) {
  const path = join(COMMANDS_FOLDER, 'startup.json');
  const previous = existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : {};
  const entries = Object.entries(readProfile()).map(([name, functions]) => {
    const source = scripts.get(join(COMMANDS_FOLDER, `${name}.script.js`));
    const inputs = createHash('sha256').update(source).update(functions.join()).digest('hex');
    if (previous[name]?.inputs === inputs) return [name, previous[name]];
    return [name, { inputs, positions: positionsOf(source, functions) }];
  });
  return [path, JSON.stringify(Object.fromEntries(entries))];
}

/** @returns esbuild's results, and [path, text] for each file */
export async function buildCommands(bundle, allWorkers) {
  // Only an embedded member runs in a thread.
  const { 'member-worker': _, ...workers } = allWorkers;
  const consoleFiles = readdirSync(join(root, CONSOLE_FILES)).map((file) => `${CONSOLE_FILES}/${file}`);
  const optional = Object.fromEntries(
    [...OPTIONAL, AWS_PROVIDERS, ...consoleFiles].map((path) => [scriptName(path), path]),
  );
  const names = [...Object.keys({ ...PROGRAMS, ...workers, ...optional }).sort(), 'lmdb'];
  const lmdbVersion = JSON.parse(readFileSync(join(root, 'node_modules/lmdb/package.json'), 'utf8')).version;
  const define = { BUILD: JSON.stringify({ names, lmdbVersion, scriptStart: SCRIPT_START }) };
  const runtime = { format: 'cjs', splitting: false, outdir: COMMANDS_FOLDER, define };
  const results = await Promise.all([
    bundle(
      { ...PROGRAMS, ...workers },
      { ...SCRIPT, plugins: [optionalScripts, directImports, externalLibraries] },
    ),
    bundle(optional, { ...SCRIPT, plugins: [prefixedBuiltIns] }),
    bundle({ lmdb: 'lmdb' }, { ...SCRIPT, plugins: [smallLmdb] }),
    bundle(['./scripts/build/bundle/runtime/run.cjs'], { ...runtime, ...forBundlers(names) }),
    bundle(['./scripts/build/bundle/runtime/compile.cjs'], runtime),
  ]);
  const files = new Map(
    results.flatMap(({ outputFiles }) => outputFiles.map(({ path, text }) => [path, text])),
  );
  for (const name of Object.keys(workers))
    files.set(join(COMMANDS_FOLDER, `${name}.js`), `require('./run.js')('${name}');\n`);
  // Process managers and scripts run these with `node`.
  for (const name of Object.keys(PROGRAMS))
    files.set(join(root, 'dist', `${name}.js`), `import run from './commands/run.js';\nrun('${name}');\n`);
  return { results, files: [...files, startupFile(files)] };
}
