// Compiles packages/console/app into one module of static files, packages/console/dist/assets.mjs. As a module it is
// found the same way in a checkout, in the bundled commands and in an application that embeds a member.
import { existsSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { basename, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { filesUnder, root } from './setup.mjs';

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

function licenses() {
  return manifests
    .map((manifest) => JSON.parse(readFileSync(manifest, 'utf8')))
    .flatMap(({ dependencies, devDependencies }) => Object.keys({ ...dependencies, ...devDependencies }))
    .filter((name) => !name.startsWith('@quorate/'))
    .map(
      (name) => `===== ${name} =====\n\n${readFileSync(join(root, 'node_modules', name, 'LICENSE'), 'utf8')}`,
    )
    .join('\n\n');
}

export async function buildConsole() {
  if (isUpToDate()) return;
  const { outputFiles } = await build({
    absWorkingDir: app,
    entryPoints: ['main.tsx', 'styles/styles.css'],
    entryNames: '[name]-[hash]',
    outdir: 'dist',
    loader: { '.woff2': 'file' },
    bundle: true,
    minify: true,
    format: 'esm',
    logLevel: 'warning',
    write: false,
  });
  const files = new Map(outputFiles.map(({ path, contents }) => [basename(path), contents]));
  const hashed = (name) => [...files.keys()].find((file) => extname(file) === extname(name));
  files.set(
    'index.html',
    readFileSync(join(app, 'index.html'), 'utf8').replace(/main\.js|styles\.css/g, hashed),
  );
  files.set('logo.svg', readFileSync(join(app, 'logo.svg')));
  files.set('licenses.txt', licenses());
  const assets = [...files].map(([name, contents]) => [
    name,
    { type: TYPES[extname(name)], base64: Buffer.from(contents).toString('base64') },
  ]);
  writeFileSync(`${output}.${process.pid}`, `export const assets = new Map(${JSON.stringify(assets)});\n`);
  renameSync(`${output}.${process.pid}`, output);
}
