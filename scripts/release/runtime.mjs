// The Node.js of the release archives. Its packages are pinned in runtime.json, because in the lock file every `npm ci`
// would download one.
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../setup.mjs';
import { Elf } from './elf.mjs';
import { makePortable } from './portable.mjs';
import { digest, run } from './tools.mjs';

const { version, integrity } = JSON.parse(readFileSync(new URL('runtime.json', import.meta.url), 'utf8'));
const cache = join(root, '.cache');

/** Writes the executable `node` into `folder`. @returns the runtime as a component of an archive */
export async function installRuntime(cpu, folder) {
  const name = `node-linux-${cpu}`;
  const tarball = join(cache, `${name}-${version}.tgz`);
  const isIntact = () =>
    existsSync(tarball) && `sha512-${digest('sha512', tarball, 'base64')}` === integrity[cpu];
  if (!isIntact()) {
    await run(
      'npm',
      ['pack', `${name}@${version}`, '--prefer-offline', '--loglevel=error', `--pack-destination=${cache}`],
      folder,
    );
    if (!isIntact())
      throw new Error(`${name}@${version} does not have the checksum in scripts/release/runtime.json`);
  }
  await run('tar', ['-xf', tarball, 'package/bin/node', 'package/LICENSE'], folder);
  const executable = new Elf(readFileSync(join(folder, 'package/bin/node'))).stripped();
  writeFileSync(join(folder, 'node'), executable, { mode: 0o755 });
  const text = readFileSync(join(folder, 'package/LICENSE'), 'utf8');
  const executableHash = digest('sha256', join(folder, 'package/bin/node'), 'hex');
  rmSync(join(folder, 'package'), { recursive: true });
  return { name, version, license: 'MIT', integrity: integrity[cpu], text, executableHash };
}

/** @returns the path of the runtime for this machine, which is installed on first use */
export async function localRuntime() {
  const folder = join(cache, `node-${version}`);
  const path = join(folder, 'node');
  if (!existsSync(path)) {
    console.error(`installing Node.js ${version} from the npm registry into ${folder}`);
    const partial = join(folder, 'partial');
    mkdirSync(partial, { recursive: true });
    await installRuntime(process.arch, partial);
    const executable = join(partial, 'node');
    writeFileSync(executable, makePortable(readFileSync(executable), process.arch));
    renameSync(executable, path);
    rmSync(partial, { recursive: true });
  }
  return path;
}
