// Runs first in every thread of a single-file command, and serves modules and addons from the executable's assets.
// An asset has its path in the archive's lib/, and appears below the executable's own path, where no real file can be.
const { readFileSync, writeFileSync } = require('node:fs');
const { createRequire, isBuiltin, registerHooks } = require('node:module');
const { join } = require('node:path');
const { getAssetKeys, getRawAsset } = require('node:sea');
const { pathToFileURL } = require('node:url');

const ROOT = `${pathToFileURL(process.execPath)}/`;
const DESCRIPTORS = 'quorate.addonDescriptors';
const MFD_CLOEXEC = 1;

/** A view of the mapped executable, so an upgrade that replaces the file does not change it. */
const asset = (path) => Buffer.from(getRawAsset(path));
const addonPaths = () =>
  getAssetKeys()
    .filter((path) => path.endsWith('.node'))
    .sort();

/** Each addon's memory file, or 0. The threads that start after the first call share the array. */
function sharedDescriptors() {
  const { getEnvironmentData, setEnvironmentData } = require('node:worker_threads');
  if (getEnvironmentData(DESCRIPTORS) === undefined)
    setEnvironmentData(DESCRIPTORS, new Int32Array(new SharedArrayBuffer(4 * addonPaths().length)));
  return getEnvironmentData(DESCRIPTORS);
}

function cFunctions() {
  // The runtime is pinned, so the warning that node:ffi may change does not concern the user.
  const { emitWarning } = process;
  process.emitWarning = () => {};
  try {
    return require('node:ffi').dlopen('libc.so.6', {
      memfd_create: { arguments: ['string', 'uint32'], return: 'int32' },
      close: { arguments: ['int32'], return: 'int32' },
    }).functions;
  } finally {
    process.emitWarning = emitWarning;
  }
}

/**
 * All threads must load the same file: LMDB keeps its open environments in static variables, and with two copies its
 * readers fail with MDB_BAD_RSLOT. The descriptor stays open, because the dynamic linker identifies a library by its path.
 */
function memoryFile(path) {
  const descriptors = sharedDescriptors();
  const slot = addonPaths().indexOf(path);
  if (Atomics.load(descriptors, slot) === 0) {
    const c = cFunctions();
    const descriptor = c.memfd_create(path, MFD_CLOEXEC);
    if (descriptor < 0) throw new Error('memfd_create failed');
    try {
      writeFileSync(descriptor, asset(path));
      Atomics.compareExchange(descriptors, slot, 0, descriptor);
    } finally {
      if (Atomics.load(descriptors, slot) !== descriptor) c.close(descriptor);
    }
  }
  return `/proc/self/fd/${Atomics.load(descriptors, slot)}`;
}

/** The same addon in the unpacked archive, if the command is still there. */
function unpackedFile(path) {
  const file = join(process.execPath, '../lib', path);
  try {
    return readFileSync(file).equals(asset(path)) ? file : undefined;
  } catch {
    return undefined;
  }
}

function loadAddon(path) {
  const addon = { exports: {} };
  try {
    process.dlopen(addon, memoryFile(path));
  } catch (cause) {
    const file = unpackedFile(path);
    if (file === undefined) throw cause;
    process.dlopen(addon, file);
  }
  return addon.exports;
}

function workerUrl(name) {
  sharedDescriptors();
  // A new thread looks up the executable's path again, and gets another one if an upgrade has replaced the file.
  const source = `process.execPath = ${JSON.stringify(process.execPath)};
    const { getAsset } = process.getBuiltinModule('node:sea');
    new Function('require', getAsset('loader.cjs', 'utf8'))(process.getBuiltinModule);
    await import(${JSON.stringify(`${ROOT}dist/${name}.js`)});`;
  return new URL(`data:text/javascript,${encodeURIComponent(source)}`);
}

function runCommand(name) {
  process.argv[1] = process.execPath;
  // The executable's main script cannot import an ES module itself.
  createRequire(ROOT)('./import.cjs')(`./bin/${name}`);
}

registerHooks({
  resolve(specifier, context, next) {
    if (specifier.startsWith(ROOT)) return { url: specifier, shortCircuit: true };
    if (isBuiltin(specifier) || !context.parentURL?.startsWith(ROOT)) return next(specifier, context);
    const url = specifier.startsWith('.')
      ? new URL(specifier, context.parentURL).href
      : `${ROOT}libraries/${specifier}.cjs`;
    return { url, shortCircuit: true };
  },
  load(url, context, next) {
    if (!url.startsWith(ROOT)) return next(url, context);
    const format = url.endsWith('.cjs') ? 'commonjs' : 'module';
    return { format, source: asset(url.slice(ROOT.length)).toString(), shortCircuit: true };
  },
});

// packages/base/src/single-file.ts is the product's side of this.
globalThis[Symbol.for('quorate.singleFile')] = { loadAddon, workerUrl, runCommand };
