/** Shows the progress of an operation on a stopped member's files. */

import type { Observer } from '@quorate/recovery';
import { ExitCode } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';
import { Progress } from '../cli/progress.ts';
import { humanBytes } from '../go/bytes-size.ts';
import { logInfo, logWarning } from './log.ts';

const SIGNALS = ['SIGINT', 'SIGTERM'] as const;

export const terminal: Observer = {
  info: logInfo,
  warn: logWarning,
  report: (sentence) => stdout.write(`${sentence}\n`),
  progress: (step, unit) => new Progress(step, unit === 'bytes' ? humanBytes : (count) => `${count} ${unit}`),
  onInterrupt(cleanUp) {
    const interrupted = (): void => {
      cleanUp();
      process.exit(ExitCode.Interrupted);
    };
    for (const signal of SIGNALS) process.on(signal, interrupted);
    return () => {
      for (const signal of SIGNALS) process.off(signal, interrupted);
    };
  },
};
