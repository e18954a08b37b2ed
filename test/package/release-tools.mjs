// Shared by the tests of the release's archives and of the image.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../../scripts/setup.mjs';

export const release = join(root, 'release');
assert.ok(existsSync(join(release, 'SHA256SUMS')), 'run `npm run release` first');
export const { isolated } = await import('../dist/harness/isolation.js');
export const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

export const COMMANDS = ['etcd', 'etcdctl', 'etcdutl'];
export const nameOf = (architecture) => `quorate-v${version}-linux-${architecture}`;

export const scratch = mkdtempSync(join(tmpdir(), 'quorate-release-test-'));
// Unprivileged users run programs from it.
chmodSync(scratch, 0o755);
process.on('exit', () => rmSync(scratch, { recursive: true, force: true }));

/** Runs a command that must succeed. @returns its standard output */
export async function run(file, args, { cwd = scratch, env } = {}) {
  const variables = { ...process.env, NODE_TEST_CONTEXT: undefined, ...env };
  const options = { cwd, env: variables, maxBuffer: 2 ** 26, timeout: 600_000, killSignal: 'SIGKILL' };
  return (await promisify(execFile)(file, args, options)).stdout;
}

/** The first code block of the installation guide that contains `text`. */
export function documented(text) {
  const blocks = readFileSync(join(root, 'docs/DEPLOYMENT.md'), 'utf8').match(
    /(?<=^```\w+\n).*?(?=\n```)/gms,
  );
  const block = blocks.find((one) => one.includes(text));
  assert.ok(block, `DEPLOYMENT.md has no block with "${text}"`);
  return block;
}

export function newFolder() {
  const folder = mkdtempSync(join(scratch, 'folder-'));
  chmodSync(folder, 0o755);
  return folder;
}

/** Extracts nothing but the commands, as many installers do. @returns their folder */
export async function extractCommands(architecture) {
  const [folder, name] = [newFolder(), nameOf(architecture)];
  const members = COMMANDS.map((command) => `${name}/${command}`);
  await run('tar', [
    '-xzf',
    join(release, `${name}.tar.gz`),
    '-C',
    folder,
    '--strip-components=1',
    ...members,
  ]);
  return folder;
}

/** @returns a PATH on which each command runs as `prefix` followed directly by its name */
export function pathThrough(prefix) {
  const folder = newFolder();
  for (const name of COMMANDS)
    writeFileSync(join(folder, name), `#!/bin/sh\nexec ${prefix}${name} "$@"\n`, { mode: 0o755 });
  return `${folder}:${process.env.PATH}`;
}

/**
 * Runs a shell script whose commands, from the folder `commands`, see `system` as their read-only root. They are
 * unprivileged, and can write only to their working directory, which allows no execution.
 */
export function runInRoot(system, commands, script) {
  for (const path of ['dev', 'etc', 'mnt', 'proc', 'usr/local/bin'])
    mkdirSync(join(system, path), { recursive: true });
  writeFileSync(join(system, 'etc/hosts'), '127.0.0.1 localhost\n');
  // LMDB's addon uses std::random_device, for which GCC 8's library opens this device unless the CPU is Intel's.
  writeFileSync(join(system, 'dev/urandom'), '');
  chmodSync(system, 0o755);
  const mounts = `mount --bind -o ro "$ROOT" "$ROOT"; mount --bind -o ro "$COPIES" "$ROOT/usr/local/bin"
    mount -t proc none "$ROOT/proc"; mount -t tmpfs -o noexec none "$ROOT/mnt"
    mount --bind /dev/urandom "$ROOT/dev/urandom"`;
  const PATH = pathThrough('unshare --root="$ROOT" --wd=/mnt --setuid=4711 --setgid=4711 /usr/local/bin/');
  // A missing symbol then fails at once, and not at its first call.
  const env = { PATH, ROOT: system, COPIES: commands, LD_BIND_NOW: '1' };
  return run(...isolated('sh', ['-ec', `${mounts}\n${script}`, '-', 'etcd']), { env });
}

/** A shell script that starts the member in its arguments, and uses every addon and the libraries that load on demand. */
export const EXERCISE = `"$@" & member=$!
  until etcdctl endpoint health; do kill -0 $member; done
  etcdctl put greeting hello; etcdctl user add alice:secret; etcdctl snapshot save saved.db
  etcdutl snapshot restore saved.db --data-dir restored; etcdutl certs --dir certificates --member a=127.0.0.1
  etcdctl get greeting; kill $member; wait $member || test $? = 143`;
