// Compiles packages/console/app into static files, listed in packages/console/dist/assets.mjs. Each is a module, so it is
// found the same way in a checkout, in the bundled commands and in an application that embeds a member, and is loaded
// only when a browser requests it.
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { filesUnder, root } from '../setup.mjs';
import { licenses } from './bundle/libraries.mjs';

const home = join(root, 'packages', 'console');
const app = join(home, 'app');
const output = join(home, 'dist', 'assets.mjs');
const admin = join(root, 'packages', 'admin');
const manifests = [join(home, 'package.json'), join(admin, 'package.json')];
const TYPES = {
  '.css': 'text/css; charset=utf-8',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.txt': 'text/plain; charset=utf-8',
  '.woff2': 'font/woff2',
};

function isUpToDate() {
  const inputs = [
    ...filesUnder(app),
    ...filesUnder(join(home, 'src')),
    ...filesUnder(join(admin, 'src')),
    ...manifests,
    fileURLToPath(import.meta.url),
  ];
  return existsSync(output) && inputs.every((file) => statSync(file).mtimeMs < statSync(output).mtimeMs);
}

export async function buildConsole() {
  if (isUpToDate()) return;
  const result = await build({
    absWorkingDir: root,
    entryPoints: [join(app, 'main.tsx'), join(app, 'styles', 'styles.css')],
    entryNames: '[name]-[hash]',
    outdir: 'dist',
    loader: { '.woff2': 'file' },
    bundle: true,
    splitting: true,
    metafile: true,
    minify: true,
    format: 'esm',
    logLevel: 'warning',
    write: false,
  });
  const files = new Map(result.outputFiles.map(({ path, contents }) => [basename(path), contents]));
  const hashed = (name) => [...files.keys()].find((file) => file.replace(/-\w+/, '') === name);
  files.set(
    'index.html',
    readFileSync(join(app, 'index.html'), 'utf8').replace(/main\.js|styles\.css/g, hashed),
  );
  files.set('logo.svg', readFileSync(join(app, 'logo.svg')));
  files.set('licenses.txt', licenses([result]));
  writeFileSync(join(home, 'dist', 'licenses.txt'), files.get('licenses.txt'));
  const modules = join(home, 'dist', 'assets');
  rmSync(modules, { recursive: true, force: true });
  mkdirSync(modules);
  const entries = [...files].map(([name, contents]) => {
    const module = `ui-${name.replace('.', '-')}.mjs`;
    const base64 = Buffer.from(contents).toString('base64');
    writeFileSync(
      join(modules, module),
      `export const type = '${TYPES[extname(name)]}';\nexport const base64 = '${base64}';\n`,
    );
    return `  ['${name}', () => import('./assets/${module}')],\n`;
  });
  writeFileSync(`${output}.${process.pid}`, `export const assets = new Map([\n${entries.join('')}]);\n`);
  renameSync(`${output}.${process.pid}`, output);
}
