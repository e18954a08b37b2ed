// Sends complete responses, with the headers and bodies of Go etcd's v2 API.

import { type EtcdError, GrpcCode } from '@quorate/base';
import { jsonString, V2Error, V2ErrorCode } from '@quorate/v2store';
import type { InternalErrors } from '../../contracts/internal-errors.ts';
import type { V2Response } from '../dispatch/v2-call.ts';

const jsonType = 'application/json';
const textType = 'text/plain; charset=utf-8';

type Headers = Record<string, string | number>;

function send(response: V2Response, status: number, headers: Headers, body: string): void {
  headers['Content-Length'] = Buffer.byteLength(body);
  response.writeHead(status, headers);
  response.end(body);
}

/** A JSON document. */
export function sendJson(response: V2Response, status: number, body: string, clusterId?: string): void {
  const headers: Headers = { 'Content-Type': jsonType };
  if (clusterId !== undefined) headers['X-Etcd-Cluster-Id'] = clusterId;
  send(response, status, headers, body);
}

/** Sends `{"message":…}`, the error format of every route except /v2/keys. */
export function sendMessage(response: V2Response, status: number, message: string, clusterId?: string): void {
  sendJson(response, status, `{"message":${jsonString(message)}}`, clusterId);
}

/** Go's http.Error. */
export function sendTextError(response: V2Response, status: number, text: string, extra: Headers = {}): void {
  const headers: Headers = { ...extra, 'Content-Type': textType, 'X-Content-Type-Options': 'nosniff' };
  send(response, status, headers, `${text}\n`);
}

/** 404 for a path that nothing serves. */
export function sendNotFound(response: V2Response): void {
  sendTextError(response, 404, '404 page not found');
}

const refusalStatuses: ReadonlyMap<number, number> = new Map([
  [GrpcCode.InvalidArgument, 400],
  [GrpcCode.Unauthenticated, 401],
  [GrpcCode.ResourceExhausted, 503],
]);

/** Sends an auth, proposal or bcrypt error on any route except /v2/keys. */
export function sendRefusal(response: V2Response, error: EtcdError): void {
  sendMessage(response, refusalStatuses.get(error.code) ?? 500, error.message);
}

/** Fails a request whose handling threw. */
export function sendInternalError(
  internalErrors: InternalErrors,
  response: V2Response,
  thrown: unknown,
): void {
  const error = internalErrors.ofHandler('v2', thrown);
  if (response.headersSent) response.destroy?.();
  else sendRefusal(response, error);
}

/** Converts an auth or proposal error to the format of /v2/keys. */
export function keyErrorOf(error: EtcdError): V2Error {
  const code = error.code === GrpcCode.Unauthenticated ? V2ErrorCode.unauthorized : V2ErrorCode.raftInternal;
  return new V2Error(code, error.message, 0);
}

/** The JSON of a v2 error, without a newline. The prefix `trim` is removed from the cause. */
export function keyErrorJson(error: V2Error, trim: string): string {
  const cause = error.cause.startsWith(trim) ? error.cause.slice(trim.length) : error.cause;
  const causeField = cause === '' ? '' : `,"cause":${jsonString(cause)}`;
  return `{"errorCode":${error.errorCode},"message":"${error.message}"${causeField},"index":${error.index}}`;
}

export function sendNoContent(response: V2Response, clusterId: string): void {
  response.writeHead(204, { 'X-Etcd-Cluster-Id': clusterId });
  response.end();
}
