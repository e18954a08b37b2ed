// The script that the sync thread evaluates. This version is used with the compiler's unbundled output. In every bundle, the
// build replaces the module with the thread's whole code as a string (scripts/build/bundle/inline-thread.mjs), which an
// application's bundler leaves alone.
import { fileURLToPath } from 'node:url';

const entry = new URL('./sync-thread-main.js', import.meta.url);

/** Prefers `require`, because `import` reads files in the thread pool, which may be full. */
export const SYNC_THREAD_SOURCE: string = `process.features.require_module
  ? require(${JSON.stringify(fileURLToPath(entry))})
  : import(${JSON.stringify(entry)})`;
