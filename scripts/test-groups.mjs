// Lets the unit tests of one folder share a process. Loading and warming up the product costs most files more than their tests.
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe } from 'node:test';
import { pathToFileURL } from 'node:url';
import { root } from './setup.mjs';

/** A file that changes or measures its process keeps one of its own. */
const USES_PROCESS =
  /process\.(?!platform|execPath|pid|nextTick|env\['TEST_)|globalThis|node:v8|\/proc\/self/;
/** A package, or a folder of one of the two largest. */
const GROUP = /^packages\/((?:server|storage)\/dist\/[^/]+(?=\/)|[^/]+)/;

/** Replaces the files of each group with a module in `directory` that runs them. */
export function inGroups(files, directory) {
  const groups = new Map();
  for (const file of files) {
    const name = groupOf(file) ?? file;
    groups.set(name, [...(groups.get(name) ?? []), file]);
  }
  return [...groups].map(([name, members]) =>
    members.length === 1 ? members[0] : writeGroup(join(directory, `${name}.test.mjs`), members),
  );
}

function groupOf(file) {
  if (file.endsWith('.long.test.js') || USES_PROCESS.test(readFileSync(join(root, file), 'utf8')))
    return undefined;
  return GROUP.exec(file.replaceAll('\\', '/'))?.[1].replace('/dist/', '-');
}

function writeGroup(path, files) {
  writeFileSync(
    path,
    `import { runGroup } from ${JSON.stringify(import.meta.url)};\nawait runGroup(${JSON.stringify(files)});\n`,
  );
  return path;
}

/** Runs each file as a suite, to which its hooks belong. A file is loaded only when the one before has finished. */
export async function runGroup(files) {
  for (const file of files) await describe(file, () => import(pathToFileURL(resolve(root, file)).href));
}
