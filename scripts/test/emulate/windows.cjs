// Preload (`node --require`) that makes node:fs follow Windows' rules on Linux:
// - only a descriptor that is open for writing can be synced, so no directory can;
// - a directory with open or mapped files cannot be renamed, and an open file cannot be replaced;
// - a file that is opened without sharing cannot be opened again;
// - a virus scanner makes every other rename or deletion of a path fail, beginning with the first.
'use strict';
const fs = require('node:fs');
const { syncBuiltinESMExports } = require('node:module');
const { resolve } = require('node:path');
const { tryFlock } = require('../../../packages/host/dist/native/file-lock.js');

const UV_FS_O_EXLOCK = 0x1000_0000;

// The addons choose their binaries by platform.
for (const addon of ['koffi', 'lmdb', '@node-rs/crc32', '@node-rs/bcrypt']) require(addon);
Object.defineProperty(process, 'platform', { value: 'win32' });

function failure(code, syscall, path) {
  return Object.assign(new Error(`${code}: refused by Windows, ${syscall} '${path}'`), { code, syscall });
}

function pathOf(descriptor) {
  try {
    return fs.readlinkSync(`/proc/self/fd/${descriptor}`);
  } catch {
    return ''; // Closed meanwhile.
  }
}

function checkSync(descriptor) {
  const [, flags] = /flags:\s*(\d+)/.exec(fs.readFileSync(`/proc/self/fdinfo/${descriptor}`, 'latin1'));
  if ((Number.parseInt(flags, 8) & 3) === 0) throw failure('EPERM', 'fsync', pathOf(descriptor));
}

function checkRename(from, to) {
  const mapped = fs.readFileSync('/proc/self/maps', 'utf8').match(/\/.*/g);
  const inUse = [...fs.readdirSync('/proc/self/fd').map(pathOf), ...mapped];
  if (inUse.some((path) => path.startsWith(`${resolve(from)}/`) || path === resolve(to)))
    throw failure('EPERM', 'rename', from);
}

/** Runs `check` before each form of a function. */
function guard(name, check) {
  const { [name]: withCallback, [`${name}Sync`]: blocking } = fs;
  fs[`${name}Sync`] = (...args) => {
    check(...args);
    blocking(...args);
  };
  fs[name] = (...args) => {
    try {
      check(...args);
      withCallback(...args);
    } catch (error) {
      setImmediate(args.at(-1), error);
    }
  };
  const promised = fs.promises[name];
  if (promised === undefined) return;
  fs.promises[name] = async (...args) => {
    check(...args);
    await promised(...args);
  };
}

guard('fsync', checkSync);
guard('fdatasync', checkSync);
guard('rename', checkRename);

const { open } = fs.promises;
fs.promises.open = async (...args) => {
  const handle = await open(...args);
  const sync = handle.sync.bind(handle);
  handle.sync = handle.datasync = async () => {
    checkSync(handle.fd);
    await sync();
  };
  return handle;
};

const scanned = new Set();

function checkScanner(name, path) {
  if (scanned.delete(path) || !fs.existsSync(path)) return;
  scanned.add(path);
  throw failure(name === 'rename' ? 'EPERM' : 'EBUSY', name, path);
}

/** Node.js's `rm` may call `unlink` for each file, and is refused only as a whole. */
const isInsideRm = () => new Error().stack.includes('node:internal/fs/rimraf');

for (const name of ['rename', 'rm', 'unlink'])
  guard(name, (path) => isInsideRm() || checkScanner(name, path));

const { openSync } = fs;
fs.openSync = (path, flags, mode) => {
  if (typeof flags !== 'number' || (flags & UV_FS_O_EXLOCK) === 0) return openSync(path, flags, mode);
  const descriptor = openSync(path, flags & ~UV_FS_O_EXLOCK, mode);
  if (tryFlock(descriptor) === 'locked') return descriptor;
  fs.closeSync(descriptor);
  throw failure('EBUSY', 'open', path);
};
syncBuiltinESMExports();
