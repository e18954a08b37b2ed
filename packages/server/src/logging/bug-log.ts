// Copies the log records of bugs to the file that QUORATE_BUG_LOG names. The test runner sets it, and so learns of a bug
// wherever the member runs, and even if it keeps no log.
import { appendFileSync } from 'node:fs';
import type { LogFields } from '../contracts/logger.ts';
import type { Logger } from './logger.ts';

const BUG = /please report this bug|^unexpected failure$/;

export function recordIfBug(message: string, fields?: LogFields): void {
  if (!BUG.test(message)) return;
  try {
    const path = process.env['QUORATE_BUG_LOG'];
    if (path) appendFileSync(path, `${message}: ${fields?.['error']}\n`);
  } catch {
    // A sandbox may deny both the variable and the file.
  }
}

export function withBugLog(logger: Logger): Logger {
  return {
    debug: (...record) => logger.debug(...record),
    info: (...record) => logger.info(...record),
    warn: (...record) => logger.warn(...record),
    error: (...record) => {
      recordIfBug(...record);
      logger.error(...record);
    },
    named: (caller) => withBugLog(logger.named(caller)),
  };
}
