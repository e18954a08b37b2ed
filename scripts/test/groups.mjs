// Lets the unit tests of one package share a process. Loading and warming up the product costs most files more than their tests.
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe } from 'node:test';
import { pathToFileURL } from 'node:url';
import { setFlagsFromString } from 'node:v8';
import { root } from '../setup.mjs';

/** A file that changes or measures its process keeps one of its own. A module named `process.js`, or a copy of the environment, does not count. */
const USES_PROCESS =
  /(?<![/-]|\.\.\.)process\.(?=\w)(?!platform|execPath|argv|p?pid|nextTick|env\['TEST_)|globalThis|node:v8|\/proc\/self|own-network/;
/** A larger package has several groups, which run in parallel. */
const MAX_GROUP_FILES = 60;
/** The files in test/ start last, and wait for their child processes. */
const MAX_END_TO_END_FILES = 10;
/** The recipes' tests replace the timers, so they share a process only with each other. The fuzzer measures its process's coverage. */
const GROUP_NAME = /^packages\/client\/dist\/(recipes)\/|^packages\/([^/]+)|^(test)\/dist\/(?!fuzz\/)/;

/** Replaces the files of each group with a module in `directory` that runs them. */
export function inGroups(files, directory) {
  const packages = new Map();
  for (const file of files) {
    const name = sharedPackageOf(file) ?? file;
    packages.set(name, [...(packages.get(name) ?? []), file]);
  }
  return [...packages].flatMap(([name, members]) => {
    if (members.length === 1) return members;
    const count = Math.ceil(members.length / (name === 'test' ? MAX_END_TO_END_FILES : MAX_GROUP_FILES));
    return Array.from({ length: count }, (_, group) =>
      writeGroup(
        join(directory, `${name}-${group + 1}.test.mjs`),
        members.filter((_, at) => at % count === group),
      ),
    );
  });
}

function sharedPackageOf(file) {
  if (file.endsWith('.long.test.js') || USES_PROCESS.test(readFileSync(join(root, file), 'utf8')))
    return undefined;
  return GROUP_NAME.exec(file.replaceAll('\\', '/'))?.findLast(Boolean);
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
  // Unit tests end before inlining repays the compiler's time.
  setFlagsFromString('--no-turbo-inlining');
  for (const file of files) await describe(file, () => import(pathToFileURL(resolve(root, file)).href));
}
