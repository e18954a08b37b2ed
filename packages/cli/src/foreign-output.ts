// Turns what native libraries and Node.js print into log records. LMDB prints some errors without a newline, which would
// corrupt the next record on standard error.
import { collectNativeOutput } from '@quorate/host';
import type { Logger } from '@quorate/server';

const INTERVAL_MS = 1000;

/** @returns a function that logs any pending output; call it before the last log record */
export function logForeignOutput(logger: Logger): () => void {
  // Replace the listener with which Node.js prints warnings. There is none if warnings are turned off.
  const printer = process.listeners('warning').find(({ name }) => name === 'onWarning');
  if (printer !== undefined) {
    process.off('warning', printer);
    process.on('warning', (warning) => logger.warn('Node.js warning', { warning: warning.stack }));
  }
  const take = collectNativeOutput();
  if (take === undefined) return () => {};
  const flush = (): void => {
    const output = take().trim();
    if (output !== '') logger.error('a native library printed a message', { output });
  };
  setInterval(flush, INTERVAL_MS).unref();
  process.on('exit', flush);
  return flush;
}
