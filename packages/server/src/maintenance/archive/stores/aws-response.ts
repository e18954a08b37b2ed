// Reads the XML responses of S3 and STS, and sorts their errors into those to retry and those to report.
import type { BufferedResponse } from '@quorate/wire';
import sax from 'sax';
import { PermanentError } from './aws-request.ts';

/** Error codes with a 4xx status that a retry can fix. Every attempt looks up the credentials again. */
const TRANSIENT_CODES = new Set([
  'BadDigest',
  'ConditionalRequestConflict',
  'IDPCommunicationError',
  'IncompleteBody',
  'OperationAborted',
  'RequestTimeout',
  'SlowDown',
  'Throttling',
]);
const [REQUEST_TIMEOUT, TOO_MANY_REQUESTS, NOT_IMPLEMENTED] = [408, 429, 501];

/**
 * The texts of the elements that are closed and have no children. The parser is lenient, because a proxy may respond with anything,
 * and S3 lists names with characters that XML forbids.
 */
export function xmlTexts(xml: string): (tag: string) => readonly string[] {
  const texts = new Map<string, string[]>();
  const parser = sax.parser(false, { lowercase: true });
  let text: string | undefined;
  parser.onopentag = () => (text = '');
  parser.ontext = parser.oncdata = (part) => {
    if (text !== undefined) text += part;
  };
  parser.onclosetag = (tag) => {
    if (!texts.has(tag)) texts.set(tag, []);
    if (text !== undefined) texts.get(tag)?.push(text);
    text = undefined;
  };
  parser.write(xml);
  return (tag) => texts.get(tag.toLowerCase()) ?? [];
}

export const errorCodeOf = ({ body }: BufferedResponse): string | undefined =>
  xmlTexts(String(body))('Code')[0];

/** The error for a response that is not a success: a PermanentError unless a retry may help. */
export function responseError(response: BufferedResponse, advice?: string): Error {
  const { status, body } = response;
  const textsOf = xmlTexts(String(body));
  const [code] = textsOf('Code');
  const reason = [`status ${status}`, code, textsOf('Message')[0]].filter(Boolean).join(': ');
  const isTransient =
    (status >= 500 && status !== NOT_IMPLEMENTED) ||
    [REQUEST_TIMEOUT, TOO_MANY_REQUESTS].includes(status) ||
    TRANSIENT_CODES.has(code ?? '');
  if (isTransient) return new Error(reason);
  return new PermanentError(advice === undefined ? reason : `${reason.replace(/\.$/, '')}; ${advice}`);
}
