// Node.js's own globals, which the libraries use in place of those of a test's DOM environment. See ../node-globals.mjs.
import { Buffer } from 'node:buffer';
import { runInThisContext } from 'node:vm';

export { URL as NodeURL, URLSearchParams as NodeURLSearchParams } from 'node:url';

export const NodeUint8Array = Object.getPrototypeOf(Buffer.prototype).constructor;
export const NodeArrayBuffer = new NodeUint8Array(0).buffer.constructor;

/** Differs from `globalThis` only in a sandbox whose global object is a window. Everywhere else, fake timers keep their effect. */
export const nodeGlobal = typeof document === 'undefined' ? globalThis : runInThisContext('globalThis');
