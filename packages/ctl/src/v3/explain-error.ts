/** Failed calls, as etcdctl reports them. */
import { describeError } from '@quorate/client';
import { stderr } from '../cli/output.ts';

/** etcdctl's text for the error. That is only a timeout if there was no connection, so the cause goes to standard error. */
export function explainError(error: unknown): string {
  const { message } = error as Error;
  if (message.startsWith('no connection: ')) stderr.write(`warning: ${message}\n`);
  return describeError(error);
}
