// The source maps of the commands' scripts. Only a release makes them, because they would slow every build.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Writes a map into `folder` for each script of the unpacked npm package. Its sources are paths in the repository. */
export async function writeSourceMaps(npmPackage, folder) {
  // A fresh clone has no esbuild until the release has started.
  const { bundle, workers } = await import('../build/bundle/esbuild.mjs');
  const { buildCommands } = await import('../build/bundle/commands.mjs');
  const withMaps = (entries, options) =>
    bundle(entries, { ...options, sourcemap: 'external', sourcesContent: false });
  const files = new Map((await buildCommands(withMaps, workers)).files);
  mkdirSync(folder);
  for (const [path, text] of files) {
    if (!path.endsWith('.script.js')) continue;
    const name = basename(path);
    const shipped = readFileSync(join(npmPackage, 'dist', 'commands', name), 'utf8');
    assert.ok(text === shipped, `the source map of ${name} is not that of the shipped script`);
    const map = JSON.parse(files.get(`${path}.map`));
    map.sources = map.sources.map((source) => source.replace(/^(\.\.\/)+/, ''));
    writeFileSync(join(folder, `${name}.map`), JSON.stringify(map));
  }
}
