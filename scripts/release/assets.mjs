// What a single-file command carries: the modules of bin/ and dist/ unchanged, each library as one file, and the addons.
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { asciiComments } from '../bundle/footprint.mjs';

/** An expression for the functions of loader.cjs. */
export const LOADER = "globalThis[Symbol.for('quorate.singleFile')]";

/** For each addon, the module that would search the disk for it, and what that module exports. */
const addons = (cpu) => [
  {
    path: `node_modules/@lmdb/lmdb-linux-${cpu}/node.napi.glibc.node`,
    finder: /\/node-gyp-build-optional-packages\/index\.js$/,
    exported: (addon) => `() => ${addon}`,
  },
  {
    path: `node_modules/@koromix/koffi-linux-${cpu}/linux_${cpu}/koffi.node`,
    finder: /\/koffi\/src\/static\.cjs$/,
    exported: (addon) => `{ loadStatic: () => ${addon} }`,
  },
  {
    path: `node_modules/@node-rs/bcrypt-linux-${cpu}-gnu/bcrypt.linux-${cpu}-gnu.node`,
    finder: /\/@node-rs\/bcrypt\/binding\.js$/,
    exported: (addon) => addon,
  },
  {
    path: `node_modules/@node-rs/crc32-linux-${cpu}-gnu/crc32.linux-${cpu}-gnu.node`,
    finder: /\/@node-rs\/crc32\/index\.js$/,
    exported: (addon) => addon,
  },
];

const embeddedAddons = (cpu) => ({
  name: 'embedded-addons',
  setup({ onLoad }) {
    for (const { path, finder, exported } of addons(cpu))
      onLoad({ filter: finder }, () => ({
        contents: `module.exports = ${exported(`${LOADER}.loadAddon('${path}')`)};`,
      }));
  },
});

async function bundle(lib, options) {
  // A fresh clone has no esbuild until the release has started.
  const { build } = await import('esbuild');
  return build({
    absWorkingDir: lib,
    bundle: true,
    platform: 'node',
    write: false,
    logLevel: 'error',
    ...options,
  });
}

/** The modules that the commands and their threads can import, by path, each with its `imports`. */
async function reachableModules(lib, commands) {
  const workers = readdirSync(join(lib, 'dist')).filter((name) => name.endsWith('-worker.js'));
  const { metafile } = await bundle(lib, {
    entryPoints: [...commands.map((name) => `./bin/${name}`), ...workers.map((name) => `./dist/${name}`)],
    format: 'esm',
    packages: 'external',
    outdir: 'unused',
    metafile: true,
  });
  return metafile.inputs;
}

async function library(lib, entryPoint, cpu) {
  const { outputFiles } = await bundle(lib, {
    entryPoints: [entryPoint],
    format: 'cjs',
    // lmdb works without these. The second only speeds up an encoding that the store does not use.
    external: ['bun:ffi', 'msgpackr-extract'],
    plugins: [embeddedAddons(cpu)],
  });
  return asciiComments(outputFiles[0].text);
}

/** @returns the content of each asset by its path, given an archive's finished lib/ */
export async function collectAssets(lib, commands, cpu) {
  const modules = await reachableModules(lib, commands);
  const files = [...Object.keys(modules).sort(), ...addons(cpu).map(({ path }) => path)];
  const assets = new Map(files.map((path) => [path, readFileSync(join(lib, path))]));
  const imported = Object.values(modules).flatMap(({ imports }) => imports.map(({ path }) => path));
  const require = createRequire(join(lib, 'package.json'));
  for (const name of Object.keys(require('./package.json').dependencies)) {
    // A library may have different entry points for `import` and `require`.
    const entryPoint = imported.includes(name) ? name : require.resolve(name);
    assets.set(`libraries/${name}.cjs`, await library(lib, entryPoint, cpu));
  }
  assets.set('loader.cjs', readFileSync(new URL('loader.cjs', import.meta.url)));
  assets.set('import.cjs', 'module.exports = (specifier) => import(specifier);');
  return assets;
}
