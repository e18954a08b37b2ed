// File tracers, such as that of Next.js's standalone output, follow only literal names, and a member computes those of its worker
// threads and addons. So the entry points that start members mention a module which names them all. Nothing loads it.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../setup.mjs';

/** These libraries compute the paths of their binaries too. Only those for the machine that builds the application exist. */
const BINARIES = ['x64', 'arm64'].flatMap((cpu) => [
  `@lmdb/lmdb-linux-${cpu}`,
  ...['glibc', 'musl'].map((libc) => `@lmdb/lmdb-linux-${cpu}/node.napi.${libc}.node`),
  ...['linux', 'musl'].map((system) => `@koromix/koffi-linux-${cpu}/${system}_${cpu}/koffi.node`),
]);

/** A path, and not an import, which a bundler would follow. */
const MENTIONS = {
  '': 'new URL("./cjs/traced-files.js", import.meta.url)',
  cjs: '__dirname + "/traced-files.js"',
};

/** @param outputs the text of each file in `dist`, by its path */
export function addTracedFiles(outputs, dist, workers) {
  const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const names = [
    ...workers.map((name) => `../${name}.js`).sort(),
    './x509.js',
    ...Object.keys(dependencies),
    ...BINARIES,
  ];
  const lines = names.map((name) => `  try { require("${name}"); } catch {}\n`).join('');
  outputs.set(
    join(dist, 'cjs', 'traced-files.js'),
    `// For file tracers only.\nexports.neverCalled = () => {\n${lines}};\n`,
  );
  for (const [folder, mention] of Object.entries(MENTIONS)) {
    for (const path of ['server.js', 'testing.js'].map((file) => join(dist, folder, file)))
      outputs.set(path, `${outputs.get(path)}function forFileTracers() {\n  return ${mention};\n}\n`);
  }
}
