// Reads the XML responses of S3 and STS, and sorts their errors into those to retry and those to report.
import type { BufferedResponse } from '@quorate/wire';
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
const XML_ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

/** The text of every element with this name. The elements that are read have no attributes or children. */
export function xmlTexts(xml: string, tag: string): string[] {
  return [...xml.matchAll(new RegExp(`<${tag}>([^<]*)</${tag}>`, 'g'))].map(([, text = '']) =>
    text.replace(/&(#?)(\w+);/g, (whole, isNumeric: string, name: string) =>
      isNumeric ? String.fromCodePoint(Number(`0${name}`)) : (XML_ENTITIES[name] ?? whole),
    ),
  );
}

export const errorCodeOf = ({ body }: BufferedResponse): string | undefined =>
  xmlTexts(String(body), 'Code')[0];

/** The error for a response that is not a success: a PermanentError unless a retry may help. */
export function responseError(response: BufferedResponse, advice?: string): Error {
  const { status, body } = response;
  const code = errorCodeOf(response);
  const reason = [`status ${status}`, code, xmlTexts(String(body), 'Message')[0]].filter(Boolean).join(': ');
  const isTransient =
    (status >= 500 && status !== NOT_IMPLEMENTED) ||
    [REQUEST_TIMEOUT, TOO_MANY_REQUESTS].includes(status) ||
    TRANSIENT_CODES.has(code ?? '');
  if (isTransient) return new Error(reason);
  return new PermanentError(advice === undefined ? reason : `${reason.replace(/\.$/, '')}; ${advice}`);
}

export const awsEndpoint = (service: 's3' | 'sts', region: string): string =>
  `https://${service}.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;
