// The inputs and the esbuild settings that all bundles share.
import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { build } from 'esbuild';
import { filesUnder, root } from '../../setup.mjs';
import { inlineThread } from './inline-thread.mjs';
import { externalLibraries } from './libraries.mjs';

export const dist = join(root, 'dist');
export const compiled = (name, file = '') => join(root, 'packages', name, 'dist', file);

export const workers = Object.fromEntries(
  readdirSync(join(root, 'packages'))
    .flatMap((name) => filesUnder(compiled(name)))
    .filter((file) => file.endsWith('-worker.js'))
    .map((file) => [basename(file, '.js'), file]),
);

/** Entry points of one call share chunks, unless `options` turns `splitting` off. */
export function bundle(entryPoints, options) {
  return build({
    entryPoints,
    splitting: true,
    absWorkingDir: root,
    outdir: dist,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    // Unused code can be dropped only from a library's ES modules.
    mainFields: ['module', 'main'],
    logLevel: 'warning',
    write: false,
    metafile: true,
    ...options,
    plugins: [inlineThread, ...(options?.plugins ?? [externalLibraries])],
  });
}
