/** Failed calls, as etcdctl reports them. */
import { describeError } from '@quorate/client';
import { stderr } from '../cli/output.ts';

/** etcdctl's text for the error. For a failed connection that text only reports a timeout, so the cause is printed to stderr. */
export function explainError(error: unknown): string {
  const { message } = error as Error;
  if (message.startsWith('no connection: ')) stderr.write(`warning: ${message}\n`);
  return describeError(error);
}
