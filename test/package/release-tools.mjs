// Shared by the tests of the release's archives and of the image.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { root } from '../../scripts/setup.mjs';

export const release = join(root, 'release');
assert.ok(existsSync(join(release, 'SHA256SUMS')), 'run `npm run release` first');
export const { isolated } = await import('../dist/harness/isolation.js');
export const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));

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

/** The first shell block of the deployment guide that contains `text`. */
export function documented(text) {
  const blocks = readFileSync(join(root, 'docs/DEPLOYMENT.md'), 'utf8').match(/(?<=^```sh\n).*?(?=\n```)/gms);
  const block = blocks.find((one) => one.includes(text));
  assert.ok(block, `DEPLOYMENT.md has no command with "${text}"`);
  return block;
}

/** A shell script that starts the member in its arguments, and uses every addon and the libraries that load on demand. */
export const EXERCISE = `"$@" & member=$!
  until etcdctl endpoint health; do kill -0 $member; done
  etcdctl put greeting hello; etcdctl user add alice:secret; etcdctl snapshot save saved.db
  etcdutl snapshot restore saved.db --data-dir restored; etcdutl certs --dir certificates --member a=127.0.0.1
  etcdctl get greeting; kill $member; wait $member || test $? = 143`;
