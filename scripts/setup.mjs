// What `npm start` and `npm test` do before anything else: install and build, if the tree needs it.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = dirname(dirname(fileURLToPath(import.meta.url)));

/** Every file below a directory; none if it does not exist. */
export function filesUnder(directory) {
  if (!existsSync(directory)) return [];
  return readdirSync(directory, { withFileTypes: true, recursive: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
}

function run(command, args) {
  // Standard output belongs to the caller, such as `npm pack --json`. On Windows npm is a batch file.
  const shell = command === 'npm' && process.platform === 'win32';
  const result = spawnSync(command, args, { cwd: root, shell, stdio: ['ignore', 2, 2] });
  if (result.error) throw result.error;
  if (result.status !== 0) {
    console.error(`quorate: \`${command} ${args.join(' ')}\` failed`);
    process.exit(result.status ?? 1);
  }
}

function requireNode() {
  if (Number.parseInt(process.versions.node, 10) >= 26) return;
  console.error(`quorate needs Node.js 26 or later; this is ${process.versions.node}`);
  process.exit(1);
}

/** Whether node_modules holds what the lock file says, going by npm's own record of its last install. */
function isInstalled() {
  const record = join(root, 'node_modules', '.package-lock.json');
  if (!existsSync(record)) return false;
  if (statSync(record).mtimeMs >= statSync(join(root, 'package-lock.json')).mtimeMs) return true;
  const wanted = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')).packages;
  const present = JSON.parse(readFileSync(record, 'utf8')).packages;
  return Object.entries(wanted).every(
    ([path, entry]) => path === '' || entry.optional || present[path]?.version === entry.version,
  );
}

/** These override what an outer npm (`install -g`, `pack --dry-run`) passes on, and keep `prepare` from recursing. */
const INSTALL_FLAGS = ['--ignore-scripts', '--include=dev', '--no-global', '--no-dry-run', '--prefix=.'];

/** Installs the dependencies and builds everything, skipping what is up to date. */
export function setUp() {
  requireNode();
  // `.ci/run` builds once, and then runs several steps at a time.
  if (process.env.QUORATE_BUILT === root) return;
  if (!isInstalled()) run('npm', ['ci', ...INSTALL_FLAGS]);
  run(process.execPath, [join(root, 'node_modules', 'typescript', 'bin', 'tsc'), '-b']);
  run(process.execPath, [join(root, 'scripts', 'build', 'prune.mjs')]);
  run(process.execPath, [join(root, 'scripts', 'build', 'bundle.mjs')]);
}
