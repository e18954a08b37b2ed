/** What a command does, told on standard error in etcd's form of log lines. */
import { printable, stderr } from '../cli/output.ts';

export type LogFields = Readonly<Record<string, string | number | boolean | readonly string[]>>;

export function logInfo(message: string, fields: LogFields = {}): void {
  log('info', message, fields);
}

export function logWarning(message: string, fields: LogFields = {}): void {
  log('warn', message, fields);
}

/** For a command that prints sentences, among which a JSON line would be out of place. */
export function printWarning(message: string, fields: LogFields = {}): void {
  const details = Object.entries(fields).map(([name, value]) => `  ${name}: ${value}`);
  for (const line of [`Warning: ${message}`, ...details]) stderr.write(`${printable(line)}\n`);
}

export interface Log {
  info(message: string, fields?: LogFields): void;
  warning(message: string, fields?: LogFields): void;
}

export const jsonLog: Log = { info: logInfo, warning: logWarning };
/** For a step of a command that reports its own progress. */
export const warningsOnly: Log = { info: () => {}, warning: printWarning };

function log(level: 'info' | 'warn', message: string, fields: LogFields): void {
  const line = { level, ts: new Date().toISOString(), caller: 'etcdutl', msg: message, ...fields };
  stderr.write(`${JSON.stringify(line)}\n`);
}
