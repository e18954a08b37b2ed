/** Logs a command's progress to standard error, in etcd's log format. */

import type { LogFields } from '@quorate/recovery';
import { stderr } from '../cli/output.ts';

export function logInfo(message: string, fields: LogFields = {}): void {
  log('info', message, fields);
}

export function logWarning(message: string, fields: LogFields = {}): void {
  log('warn', message, fields);
}

function log(level: 'info' | 'warn', message: string, fields: LogFields): void {
  const line = { level, ts: new Date().toISOString(), caller: 'etcdutl', msg: message, ...fields };
  stderr.write(`${JSON.stringify(line)}\n`);
}
