// Runs the built commands with V8's coverage, to find the functions that belong in the startup profile.
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { command, startMember, temporaryDirectory } from '../../../test/dist/harness/process.js';
import { filesUnder, root } from '../../setup.mjs';
import { functionsOf } from './startup-profile.mjs';

/** The arguments of `etcdctl` after the first start, and after a restart. */
const REQUESTS = [
  ['put key value', 'endpoint health'],
  ['get key', 'member list', 'endpoint status --write-out=json'],
];

async function exercise(dataDir, coverage) {
  // With a flag that it was not made with, V8 rejects the code cache, which would distort the coverage.
  const node = [`NODE_V8_COVERAGE=${coverage}`, process.execPath, '--no-flush-bytecode'];
  const run = (name, ...args) => promisify(execFile)('env', [...node, command(name), ...args]);
  for (const requests of REQUESTS) {
    const member = await startMember({ dataDir, launcher: ['env', ...node] });
    try {
      await member.healthy();
      for (const request of requests)
        await run(
          'etcdctl',
          `--endpoints=${member.clientURL}`,
          '--command-timeout=1m',
          ...request.split(' '),
        );
    } finally {
      await member.end('SIGTERM');
    }
  }
  await run('etcdutl', 'version');
}

/** @returns the end offsets of the functions that ran, by script */
function readCoverage(folder) {
  const ends = {};
  for (const { url, functions } of filesUnder(folder).flatMap(
    (file) => JSON.parse(readFileSync(file)).result,
  )) {
    const name = /([^/]+)\.script\.js$/.exec(url)?.[1];
    if (name === undefined) continue;
    ends[name] ??= new Set();
    for (const { ranges } of functions) if (ranges[0].count > 0) ends[name].add(ranges[0].endOffset);
  }
  return ends;
}

/** @returns the names of the functions that ran, by script */
export async function recordStartup() {
  const directory = temporaryDirectory();
  try {
    await exercise(join(directory.path, 'data'), join(directory.path, 'coverage'));
    const ends = readCoverage(join(directory.path, 'coverage'));
    const namesIn = (script) =>
      functionsOf(readFileSync(join(root, 'dist', 'commands', `${script}.script.js`), 'utf8'))
        .filter(({ end }) => ends[script].has(end))
        .map(({ name }) => name);
    return Object.fromEntries(
      Object.keys(ends)
        .sort()
        .map((script) => [script, [...new Set(namesIn(script))].sort()]),
    );
  } finally {
    directory.dispose();
  }
}
