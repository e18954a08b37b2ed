// Lays out one architecture's archive: the commands and documents at the top, and in lib/ what the commands are built from,
// which also runs as `lib/node lib/bin/etcd`.
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join, relative } from 'node:path';
import { filesUnder, root } from '../setup.mjs';
import { Elf } from './elf.mjs';
import { buildExecutables, COMMANDS } from './executables.mjs';
import { bundledLibraries, installedLibraries, notices } from './libraries.mjs';
import { makePortable } from './portable.mjs';
import { installRuntime } from './runtime.mjs';
import { digest, run } from './tools.mjs';

/** Node.js's name for each of etcd's architectures. */
export const CPUS = { amd64: 'x64', arm64: 'arm64' };

/** Addons for musl or for older versions of Node.js. */
const FOREIGN_ADDON = /(musl[^/]*(\/[^/]+)?|\.abi\d+\.[^/]+)\.node$/;

const CHANGES = {
  stripped: 'Debugging symbols are removed.',
  addon: 'Debugging symbols are removed, and imports are patched to run on glibc 2.28.',
  runtime:
    'Debugging symbols are removed, an import is patched to run without libatomic, and Quorate is embedded.',
};

/** npm checks the lock file against every workspace's manifest, even if it installs none of them. */
async function installLibraries(cpu, lib) {
  const manifests = readdirSync(join(root, 'packages')).map((name) => join('packages', name, 'package.json'));
  for (const file of [
    'package.json',
    'package-lock.json',
    ...manifests.filter((one) => existsSync(join(root, one))),
  ])
    cpSync(join(root, file), join(lib, file));
  const selection = [
    '--omit=dev',
    '--include=optional',
    '--workspaces=false',
    '--os=linux',
    `--cpu=${cpu}`,
    '--libc=glibc',
  ];
  await run(
    'npm',
    [
      'ci',
      ...selection,
      '--prefix=.',
      '--ignore-scripts',
      '--no-bin-links',
      '--prefer-offline',
      '--no-audit',
    ],
    lib,
  );
  for (const path of [
    'packages',
    'package-lock.json',
    'node_modules/.package-lock.json',
    'node_modules/@quorate',
  ])
    rmSync(join(lib, path), { recursive: true, force: true });
  for (const file of filesUnder(join(lib, 'node_modules'))) if (FOREIGN_ADDON.test(file)) rmSync(file);
}

const hashOf = (file) => digest('sha256', file, 'hex');

/** Strips a library's addons and makes them portable. @returns the files that this has changed, for the SBOM */
function editAddons(folder, library, cpu) {
  const addons = filesUnder(join(folder, 'lib', library.path)).filter((file) => file.endsWith('.node'));
  return addons.sort().flatMap((file) => {
    const original = hashOf(file);
    const stripped = new Elf(readFileSync(file)).stripped();
    const portable = makePortable(Buffer.from(stripped), cpu);
    writeFileSync(file, portable);
    const change = portable.equals(stripped) ? CHANGES.stripped : CHANGES.addon;
    const shipped = hashOf(file);
    return shipped === original ? [] : [{ name: relative(folder, file), change, original, shipped }];
  });
}

/** @returns the third-party components that it contains */
export async function stageArchive(npmPackage, architecture, folder) {
  const lib = join(folder, 'lib');
  const cpu = CPUS[architecture];
  cpSync(npmPackage, folder, { recursive: true });
  mkdirSync(lib);
  for (const name of ['bin', 'dist', 'package.json']) renameSync(join(folder, name), join(lib, name));
  for (const name of ['cjs', 'types']) rmSync(join(lib, 'dist', name), { recursive: true });

  // bin/ is for the PATH, and is where the systemd unit also finds an installation by npm.
  mkdirSync(join(folder, 'bin'));
  for (const command of COMMANDS) symlinkSync(`../${command}`, join(folder, 'bin', command));

  const runtime = await installRuntime(cpu, lib);
  await installLibraries(cpu, lib);
  const libraries = installedLibraries(lib, cpu).map((one) => ({
    ...one,
    edits: editAddons(folder, one, cpu),
  }));
  const components = [runtime, ...libraries, ...bundledLibraries(lib)];
  writeFileSync(join(folder, 'THIRD-PARTY-LICENSES.txt'), notices(components));
  await buildExecutables(folder, cpu);
  runtime.edits = [...COMMANDS, 'lib/node'].map((name) => ({
    name,
    change: CHANGES.runtime,
    original: runtime.executableHash,
    shipped: hashOf(join(folder, name)),
  }));
  return components;
}
