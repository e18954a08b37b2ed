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
import { join } from 'node:path';
import { filesUnder, root } from '../setup.mjs';
import { Elf } from './elf.mjs';
import { buildExecutables, COMMANDS } from './executables.mjs';
import { bundledLibraries, installedLibraries, notices } from './libraries.mjs';
import { makePortable } from './portable.mjs';
import { installRuntime } from './runtime.mjs';
import { run } from './tools.mjs';

/** Node.js's name for each of etcd's architectures. */
export const CPUS = { amd64: 'x64', arm64: 'arm64' };

/** Addons for musl or for older versions of Node.js. */
const FOREIGN_ADDON = /(musl[^/]*(\/[^/]+)?|\.abi\d+\.[^/]+)\.node$/;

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
  for (const file of filesUnder(join(lib, 'node_modules'))) {
    if (FOREIGN_ADDON.test(file)) rmSync(file);
    else if (file.endsWith('.node'))
      writeFileSync(file, makePortable(new Elf(readFileSync(file)).stripped(), cpu));
  }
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
  const components = [runtime, ...installedLibraries(lib, cpu), ...bundledLibraries(lib)];
  writeFileSync(join(folder, 'THIRD-PARTY-LICENSES.txt'), notices(components));
  await buildExecutables(folder, cpu);
  return components;
}
