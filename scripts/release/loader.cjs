// Runs first in every thread of a single-file command, and serves scripts and addons from the executable's assets.
// The bundler supplies `ADDONS`, which has each addon's path in the archive's lib/. That is also the name of its asset.
const { readFileSync, writeFileSync } = require('node:fs');
const { basename, join } = require('node:path');
const { getAssetKeys, getRawAsset } = require('node:sea');
const { createMemoryFile } = require('../../packages/host/dist/native/memory-file.js');
const { createLoader } = require('../build/bundle/runtime/loader.cjs');

const DESCRIPTORS = 'quorate.addonDescriptors';

/** A view of the mapped executable, so an upgrade that replaces the file does not change it. */
const asset = (path) => Buffer.from(getRawAsset(path));
const assetPaths = getAssetKeys();
const addonPaths = Object.values(ADDONS);

/** Each addon's memory file, or 0. The threads that start after the first call share the array. */
function sharedDescriptors() {
  const { getEnvironmentData, setEnvironmentData } = require('node:worker_threads');
  if (getEnvironmentData(DESCRIPTORS) === undefined)
    setEnvironmentData(DESCRIPTORS, new Int32Array(new SharedArrayBuffer(4 * addonPaths.length)));
  return getEnvironmentData(DESCRIPTORS);
}

/**
 * All threads must load the same file: LMDB keeps its open environments in static variables, and with two copies its
 * readers fail with MDB_BAD_RSLOT. The descriptor stays open, because the dynamic linker identifies a library by its path.
 */
function memoryFile(path) {
  const descriptors = sharedDescriptors();
  const slot = addonPaths.indexOf(path);
  if (Atomics.load(descriptors, slot) === 0) {
    const { descriptor, close } = createMemoryFile(path);
    try {
      writeFileSync(descriptor, asset(path));
      Atomics.compareExchange(descriptors, slot, 0, descriptor);
    } finally {
      if (Atomics.load(descriptors, slot) !== descriptor) close();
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

function findScript(name) {
  const [script, cache] = [`${name}.script.js`, `${name}.cache`];
  if (!assetPaths.includes(script)) return undefined;
  return {
    // No real file can be below the executable's path.
    filename: join(process.execPath, script),
    source: asset(script).toString(),
    cachedData: assetPaths.includes(cache) ? asset(cache) : undefined,
  };
}

const load = createLoader(findScript, (name) => (name in ADDONS ? loadAddon(ADDONS[name]) : require(name)));

function workerUrl(name) {
  sharedDescriptors();
  // A new thread looks up the executable's path again, and gets another one if an upgrade has replaced the file.
  const source = `process.execPath = ${JSON.stringify(process.execPath)};
    const loader = Buffer.from(process.getBuiltinModule('node:sea').getRawAsset('loader.js'));
    new Function('require', loader + 'return loader')(process.getBuiltinModule).load('${name}');`;
  return new URL(`data:text/javascript,${encodeURIComponent(source)}`);
}

/** @param marker has the command's name, or `*` in the slim image, whose commands are links to one file */
function runCommand(marker) {
  const name = marker.split('=')[1].trim();
  process.argv[1] = process.execPath;
  load(name === '*' ? `etcd${/[cu]tl/.exec(basename(process.execPath).toLowerCase())?.[0] ?? ''}` : name);
}

// packages/host/src/runtime/single-file.ts is the product's side of this.
globalThis[Symbol.for('quorate.singleFile')] = { workerUrl, load };
module.exports = { load, runCommand };
