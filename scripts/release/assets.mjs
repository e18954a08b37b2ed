// What a single-file command carries: the scripts of dist/commands with their code caches, each library as one more script,
// the addons, and the loader.
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SCRIPT_FORMAT } from '../build/bundle/script-format.mjs';
import { codeCaches } from './code-caches.mjs';

const SCRIPT_SUFFIX = '.script.js';

const addons = (cpu) => ({
  'addon:lmdb': `node_modules/@lmdb/lmdb-linux-${cpu}/node.napi.glibc.node`,
  'addon:koffi': `node_modules/@koromix/koffi-linux-${cpu}/linux_${cpu}/koffi.node`,
  'addon:bcrypt': `node_modules/@node-rs/bcrypt-linux-${cpu}-gnu/bcrypt.linux-${cpu}-gnu.node`,
  'addon:crc32': `node_modules/@node-rs/crc32-linux-${cpu}-gnu/crc32.linux-${cpu}-gnu.node`,
});

/** The modules that would search the disk for an addon, and what they export instead. */
const FINDERS = [
  [/\/koffi\/src\/static\.cjs$/, "{ loadStatic: () => require('addon:koffi') }"],
  [/\/@node-rs\/bcrypt\/binding\.js$/, "require('addon:bcrypt')"],
  [/\/@node-rs\/crc32\/index\.js$/, "require('addon:crc32')"],
];

const embeddedAddons = {
  name: 'embedded-addons',
  setup({ onLoad }) {
    for (const [filter, exported] of FINDERS)
      onLoad({ filter }, () => ({ contents: `module.exports = ${exported};` }));
  },
};

async function bundle(folder, options) {
  // A fresh clone has no esbuild until the release has started.
  const { build } = await import('esbuild');
  const { outputFiles } = await build({
    absWorkingDir: folder,
    bundle: true,
    platform: 'node',
    write: false,
    logLevel: 'error',
    ...options,
  });
  return outputFiles[0].text;
}

/** @returns the content of each asset by its path, given an archive's finished lib/ */
export async function collectAssets(lib, cpu) {
  const assets = new Map(Object.values(addons(cpu)).map((path) => [path, readFileSync(join(lib, path))]));
  const commands = join(lib, 'dist', 'commands');
  for (const file of readdirSync(commands).sort())
    if (file.endsWith(SCRIPT_SUFFIX)) assets.set(file, readFileSync(join(commands, file)));
  for (const [name, cache] of await codeCaches(lib, cpu)) assets.set(`${name}.cache`, cache);

  const require = createRequire(join(lib, 'package.json'));
  const library = { ...SCRIPT_FORMAT, external: ['addon:*'], plugins: [embeddedAddons] };
  for (const name of Object.keys(require('./package.json').dependencies)) {
    if (!assets.has(name + SCRIPT_SUFFIX))
      assets.set(
        name + SCRIPT_SUFFIX,
        await bundle(lib, { ...library, entryPoints: [require.resolve(name)] }),
      );
  }
  const loader = {
    entryPoints: ['./loader.cjs'],
    format: 'iife',
    globalName: 'loader',
    define: { ADDONS: JSON.stringify(addons(cpu)) },
  };
  return assets.set('loader.js', await bundle(fileURLToPath(new URL('.', import.meta.url)), loader));
}
