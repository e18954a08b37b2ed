// Enforces the architecture's import table: which package may import which, no deep imports into another
// package, relative imports that stay inside, no cycles of packages or of value imports, the layers of server and client,
// and the purity of the Raft core (no I/O, no clock, no async, no randomness of its own).
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { filesUnder, root } from '../setup.mjs';
import { cyclesOf } from './cycles.mjs';
import { internalsIn, unlistedIn } from './internals.mjs';

const below = ['base', 'host', 'proto', 'raft', 'tls', 'wire', 'storage', 'v2store'];
const mayImport = {
  base: [],
  host: ['base'],
  proto: ['base'],
  raft: ['base', 'proto'],
  tls: ['base', 'host'],
  wire: ['base', 'host', 'tls'],
  storage: ['base', 'host', 'proto'],
  v2store: ['base'],
  server: [...below, 'admin', 'console', 'client'],
  client: ['base', 'host', 'tls', 'proto', 'wire'],
  recovery: ['admin', 'base', 'client', 'host', 'proto', 'raft', 'server', 'storage', 'v2store'],
  ctl: [
    'recovery',
    'server',

    'client',
    'admin',
    'console',
    'tls',
    'proto',
    'storage',
    'base',
    'host',
    'wire',
  ],
  proxy: ['base', 'host', 'proto', 'tls', 'wire', 'client'],
  cli: ['base', 'host', 'tls', 'wire', 'client', 'ctl', 'proxy', 'server'],
  admin: ['base'],
  console: ['admin'],
  testing: ['admin', 'base', 'host', 'server', 'client'],
  simulator: [...below, 'server', 'client', 'admin'],
};
/** Packages from the registry that the product may use, and where. */
const libraries = {
  '@peculiar/x509': ['tls'],
  'reflect-metadata': ['tls'],
  '@node-rs/bcrypt': ['server'],
  '@opentelemetry/api': ['server'],
  '@opentelemetry/core': ['server'],
  '@opentelemetry/otlp-transformer': ['server'],
  '@opentelemetry/resources': ['server'],
  '@opentelemetry/sdk-trace': ['server'],
  '@aws-sdk/credential-providers': ['server'],
  '@aws-sdk/nested-clients/sts': ['server'],
  '@smithy/core/config': ['server'],
  'age-encryption': ['server'],
  aws4fetch: ['server'],
  croner: ['client'],
  'cross-spawn': ['ctl'],
  'fflate/browser': ['ctl', 'admin'],
  diff: ['admin', 'console'],
  'get-east-asian-width': ['ctl'],
  jose: ['server'],
  leven: ['base', 'client'],
  '@node-rs/crc32': ['host', 'storage'],
  koffi: ['host', 'storage'],
  lmdb: ['storage'],
  'pprof-format': ['server'],
  'prom-client': ['server', 'proxy'],
  sax: ['server'],
  ws: ['server'],
  yaml: ['server', 'admin', 'console'],
};
/**
 * The folders of `packages/server/src`, top to bottom. A folder imports only from rows below its own, types included.
 * A file belongs to the innermost folder that is listed. The outer folders are ordered too, by their first rows.
 */
const serverLayers = [
  ['embed'],
  ['lifecycle'],
  ['lifecycle/bootstrap'],
  ['api/gateway', 'api/ops'],
  ['api'],
  ['api/dispatch'],
  ['maintenance/witness'],
  [
    'maintenance/corruption',
    'maintenance/compactor',
    'maintenance/backup',
    'maintenance/archive',
    'lifecycle/tls',
  ],
  ['peer', 'peer/snapshot-files', 'peer/discovery'],
  ['member'],
  ['member/admission'],
  ['datadir/evidence'],
  ['state/apply', 'datadir'],
  ['state/auth', 'state/lease', 'state/membership'],
  ['state/tables'],
  ['config'],
  ['logging'],
  ['contracts'],
];
/** The same for `packages/client/src`. */
const clientLayers = [['recipes'], ['keyspace'], ['connection', 'v2'], ['common']];
const layers = { server: serverLayers, client: clientLayers };
const pure = ['raft'];
const impure = [
  [/\bDate\b/, 'Date'],
  [/\bMath\.random\b/, 'Math.random'],
  [/\b(setTimeout|setInterval|setImmediate|queueMicrotask)\b/, 'timers'],
  [/\b(async|await|Promise)\b/, 'async'],
  [/\bprocess\b\./, 'process'],
  [/\bperformance\b/, 'performance'],
];

const problems = [];
/** The files that each file loads before it runs. Imports of types and dynamic imports are left out. */
const valueImports = new Map();
const hostDesign = readFileSync(join(root, 'packages', 'host', 'DESIGN.md'), 'utf8');
const importPattern =
  /(?:^|[\s;])(?:import|export)\s(?:[^'"();]*?\sfrom\s)?['"]([^'"]+)['"]|\bimport\(\s*['"]([^'"]+)['"]/gm;

function manifestOf(name) {
  return JSON.parse(readFileSync(join(root, 'packages', name, 'package.json'), 'utf8'));
}

function withoutComments(text) {
  return text.replace(/\/\*[\s\S]*?\*\//g, '').replace(/(^|\s)\/\/.*$/gm, '$1');
}

/** The folder of a file and its row; the entry points in `src` itself are above every row. */
function layerOf(name, file) {
  const [outer, ...rest] = relative(join(root, 'packages', name, 'src'), file).split(sep);
  if (rest.length === 0) return { folder: 'src', row: -1 };
  const inner = `${outer}/${rest[0]}`;
  const folder = layers[name].flat().includes(inner) ? inner : outer;
  const row = layers[name].findIndex((folders) => folders.includes(folder));
  const outerRow = layers[name].findIndex((folders) => folders.some((one) => one.split('/')[0] === outer));
  return { folder, outerRow, row: row === -1 ? undefined : row };
}

function checkLayers(name, where, file, imported) {
  const from = layerOf(name, file);
  const to = layerOf(name, imported);
  const unlisted = [from, to].find((layer) => layer.row === undefined);
  if (unlisted !== undefined) problems.push(`${where}: add the folder '${unlisted.folder}' to ${name}Layers`);
  else if (from.folder !== to.folder && (to.row <= from.row || to.outerRow < from.outerRow)) {
    problems.push(`${where}: ${from.folder} may not import ${to.folder}, which is not in a lower layer`);
  }
}

function checkSeeded(where, text) {
  if (text.includes('Math.random'))
    problems.push(`${where}: a test uses seededRandom or harness/random.ts, not Math.random`);
}

function checkInternals(name, where, text) {
  if (name === 'host')
    for (const what of unlistedIn(text, hostDesign))
      problems.push(`${where}: list ${what} in packages/host/DESIGN.md`);
  else for (const what of internalsIn(text)) problems.push(`${where}: only packages/host may use ${what}`);
}

function checkFile(name, file) {
  const where = relative(root, file);
  const text = withoutComments(readFileSync(file, 'utf8'));
  const isTest = file.endsWith('.test.ts') || /\/src\/(.*\/)?testing\//.test(where);
  if (isTest) checkSeeded(where, text);
  else if (name !== 'simulator') checkInternals(name, where, text);
  valueImports.set(where, []);
  for (const match of text.matchAll(importPattern)) {
    const target = match[1] ?? match[2];
    if (target.startsWith('.')) {
      if (match[1] !== undefined && !/(im|ex)port type /.test(match[0]))
        valueImports.get(where).push(join(dirname(where), target));
      if (!resolve(dirname(file), target).startsWith(join(root, 'packages', name))) {
        problems.push(`${where}: '${target}' leaves the package`);
      } else if (!isTest && target.includes('/testing/')) {
        problems.push(`${where}: product code may not import the test helper '${target}'`);
      } else if (!isTest && name in layers) {
        checkLayers(name, where, file, resolve(dirname(file), target));
      }
    } else if (target.startsWith('@quorate/')) {
      const [, other, ...deep] = target.split('/');
      if (deep.length > 0 && manifestOf(other).exports?.[`./${deep.join('/')}`] === undefined)
        problems.push(`${where}: deep import of '${target}'`);
      else if (!isTest && deep[0] === 'testing')
        problems.push(`${where}: product code may not import '${target}'`);
      else if (!mayImport[name].includes(other)) problems.push(`${where}: ${name} may not import ${other}`);
    } else if (target.startsWith('node:')) {
      if (pure.includes(name) && !isTest)
        problems.push(`${where}: ${name} is pure and imports no '${target}'`);
    } else if (
      !(isTest && ['esbuild', 'fast-check'].includes(target)) &&
      !libraries[target]?.includes(name)
    ) {
      problems.push(`${where}: library '${target}' is not allowed here`);
    }
  }
  if (pure.includes(name) && !isTest) {
    const code = text.replace(/(['"`])(?:\\.|(?!\1)[^\\])*\1/g, "''");
    for (const [pattern, what] of impure) {
      if (pattern.test(code)) problems.push(`${where}: ${name} is pure and uses no ${what}`);
    }
  }
}

let files = 0;
for (const name of readdirSync(join(root, 'packages'))) {
  if (mayImport[name] === undefined) {
    problems.push(`packages/${name}: not in the import table`);
    continue;
  }
  const sources = join(root, 'packages', name, 'src');
  for (const entry of readdirSync(sources, { withFileTypes: true, recursive: true })) {
    if (!entry.isFile() || !entry.name.endsWith('.ts')) continue;
    files++;
    checkFile(name, join(entry.parentPath ?? entry.path, entry.name));
  }
  for (const dependency of Object.keys(manifestOf(name).dependencies ?? {})) {
    const other = dependency.replace('@quorate/', '');
    const allowed = dependency.startsWith('@quorate/')
      ? mayImport[name].includes(other)
      : libraries[dependency]?.includes(name);
    if (!allowed) problems.push(`packages/${name}/package.json: '${dependency}' is not allowed here`);
  }
}

for (const file of ['test/src', 'test/package'].flatMap((folder) => filesUnder(join(root, folder))))
  if (/\.[cm]?[jt]s$/.test(file)) checkSeeded(relative(root, file), readFileSync(file, 'utf8'));

for (const graph of [new Map(Object.entries(mayImport)), valueImports])
  for (const cycle of cyclesOf(graph)) problems.push(`import cycle: ${cycle.join(' -> ')}`);

for (const problem of problems) console.error(problem);
console.log(`imports: ${files} files, ${problems.length} problems`);
process.exit(problems.length === 0 ? 0 : 1);
