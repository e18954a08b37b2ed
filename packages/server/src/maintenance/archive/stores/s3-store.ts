// An archive in an S3 bucket. It uses only PutObject, GetObject, DeleteObject and ListObjectsV2, which every S3 server has.

import { createHash, subtle } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Backoff } from '@quorate/base';
import type { BufferedResponse } from '@quorate/wire';
import type { S3Location } from '../../../config/archive-settings.ts';
import { ArchiveError } from '../archive-error.ts';
import { S3_ATTEMPTS, S3_MAX_RETRY_MS, S3_PARALLEL_DELETES, S3_RETRY_MS } from '../limits.ts';
import {
  awsRequest,
  type Environment,
  type HttpOptions,
  type HttpRequest,
  PermanentError,
} from './aws-request.ts';
import { awsEndpoint, errorCodeOf, responseError, xmlTexts } from './aws-response.ts';
import type { ObjectStore, Skip } from './object-store.ts';
import { findCredentials } from './s3-credentials.ts';
import { WebIdentity } from './web-identity.ts';

/** Extends the retries of S3 requests, for a caller that would lose its work if a request failed. */
export interface RetryPolicy {
  /** How long to repeat a request. It applies once the server has responded, so that a wrong endpoint fails at once. */
  readonly forMs: number;
  /** Called before each attempt beyond the usual number. */
  onRetry(reason: string): void;
}

export interface S3Options extends HttpOptions {
  readonly retry?: RetryPolicy | undefined;
}

export class S3Store implements ObjectStore {
  readonly parallelDeletes: number = S3_PARALLEL_DELETES;
  readonly #options: S3Options;
  readonly #prefix: string;
  readonly #region: string;
  readonly #bucketUrl: string;
  readonly #signingKeys = new Map<string, ArrayBuffer>();
  readonly #webIdentity: WebIdentity;
  #hasResponded = false;

  constructor(location: S3Location, options: S3Options) {
    const { environment } = options;
    this.#options = options;
    this.#prefix = location.prefix;
    this.#region =
      location.region || environment['AWS_REGION'] || environment['AWS_DEFAULT_REGION'] || 'us-east-1';
    this.#bucketUrl = bucketUrl(location, this.#region, environment);
    this.#webIdentity = new WebIdentity(this.#region, options);
  }

  async put(name: string, body: Uint8Array): Promise<void> {
    // A bucket with Object Lock requires a checksum, and this is the only one that every server accepts.
    const headers = { 'content-md5': createHash('md5').update(body).digest('base64') };
    await this.#request({ method: 'PUT', url: this.#objectUrl(name), headers, body });
  }

  get(name: string): Promise<Uint8Array | undefined> {
    return this.#request({ method: 'GET', url: this.#objectUrl(name) });
  }

  async delete(name: string): Promise<void> {
    await this.#request({ method: 'DELETE', url: this.#objectUrl(name) });
  }

  async *list(folder?: string, skip?: Skip): AsyncGenerator<readonly string[]> {
    const prefix = this.#prefix + (folder === undefined ? '' : `${folder}/`);
    let [position, last, skippedTo] = ['', '', ''];
    // A server that lists out of order, or ignores start-after, is read to the end.
    let isOrdered = true;
    for (;;) {
      const { names, token } = await this.#listPage(`prefix=${encode(prefix)}${position}`);
      for (const name of names) {
        isOrdered &&= name >= last;
        last = name;
      }
      yield skippedTo === '' ? names : names.filter((name) => name > skippedTo);
      if (token === undefined) return;
      const target = isOrdered && names.length > 0 ? skip?.(last) : undefined;
      if (target === undefined || target <= last) position = `&continuation-token=${encode(token)}`;
      else [position, last, skippedTo] = [`&start-after=${encode(this.#prefix + target)}`, target, target];
    }
  }

  async #listPage(query: string): Promise<{ names: string[]; token: string | undefined }> {
    const url = `${this.#bucketUrl}/?list-type=2&${query}`;
    const xml = String(await this.#request({ method: 'GET', url }));
    const [token] = xmlTexts(xml, 'NextContinuationToken');
    const isLast = xmlTexts(xml, 'IsTruncated')[0] === 'false';
    // Reject a partial listing, which would make the archive look older than it is.
    if (!xml.includes('</ListBucketResult>') || (!isLast && !token)) {
      throw new ArchiveError('UNAVAILABLE', `GET ${url}: the response is not a complete S3 listing`);
    }
    return {
      names: xmlTexts(xml, 'Key').map((key) => key.slice(this.#prefix.length)),
      token: isLast ? undefined : token,
    };
  }

  #objectUrl(name: string): string {
    return `${this.#bucketUrl}/${(this.#prefix + name).split('/').map(encode).join('/')}`;
  }

  /** Retries network errors, throttling and server errors. @returns undefined for a missing object */
  async #request(request: HttpRequest): Promise<Buffer | undefined> {
    const { signal, retry } = this.#options;
    const backoff = new Backoff(S3_RETRY_MS, S3_MAX_RETRY_MS);
    let failedAtMs: number | undefined;
    for (let attempt = 1; ; attempt++) {
      try {
        return this.#bodyOf(request, await this.#send(request), attempt);
      } catch (error) {
        const reason = `${request.method} ${request.url}: ${(error as Error).message}`;
        failedAtMs ??= performance.now();
        const isInRetryPeriod = this.#hasResponded && performance.now() - failedAtMs < (retry?.forMs ?? 0);
        if (
          error instanceof PermanentError ||
          signal?.aborted ||
          (attempt >= S3_ATTEMPTS && !isInRetryPeriod)
        )
          throw new ArchiveError('UNAVAILABLE', reason);
        if (attempt >= S3_ATTEMPTS) retry?.onRetry(reason);
      }
      // The jitter keeps parallel downloads from retrying against a throttling server at the same time.
      const pauseMs = backoff.nextMs() * (1 - Math.random() / 4);
      await sleep(pauseMs, undefined, { signal }).catch(() => {}); // the next attempt reports the abort
    }
  }

  async #send(request: HttpRequest): Promise<BufferedResponse> {
    const credentials = await findCredentials(this.#options.environment, this.#webIdentity);
    const { AwsV4Signer } = await import('aws4fetch');
    const digest = await subtle.digest('SHA-256', request.body ?? new Uint8Array(0));
    const { headers } = await new AwsV4Signer({
      ...credentials,
      method: request.method,
      url: request.url,
      headers: { ...request.headers, 'x-amz-content-sha256': Buffer.from(digest).toString('hex') },
      service: 's3',
      region: this.#region,
      cache: this.#signingKeys,
    }).sign();
    this.#options.signal?.throwIfAborted();
    const response = await awsRequest({ ...request, headers: Object.fromEntries(headers) }, this.#options);
    this.#hasResponded = true;
    return response;
  }

  #bodyOf({ method }: HttpRequest, response: BufferedResponse, attempt: number): Buffer | undefined {
    if (response.status < 300) return response.body;
    const code = errorCodeOf(response);
    if (code === 'NoSuchKey' && method !== 'PUT') return undefined;
    if (code === 'ExpiredToken' && attempt < S3_ATTEMPTS && this.#webIdentity.forget())
      throw new Error('the session has expired');
    throw responseError(response, this.#adviceFor(response));
  }

  #adviceFor(response: BufferedResponse): string | undefined {
    const { status, headers, body } = response;
    const region = headers['x-amz-bucket-region'] ?? xmlTexts(String(body), 'Region')[0];
    if (region && region !== this.#region)
      return `the bucket is in region ${region}, not ${this.#region}: set region=${region} in the archive URL`;
    if (errorCodeOf(response) === 'InvalidObjectState')
      return 'a lifecycle rule has moved the object to cold storage: restore it in S3 first';
    if (status >= 400) return undefined;
    const target = xmlTexts(String(body), 'Endpoint')[0] ?? headers.location?.split('?')[0];
    return `redirects are not followed: check the region and endpoint of the archive URL${target ? ` against ${target}` : ''}`;
  }
}

/** Path style is the default for other servers, and for dotted bucket names, which AWS's certificate does not cover. */
export function bucketUrl(location: S3Location, region: string, environment: Environment): string {
  const custom = location.endpoint || environment['AWS_ENDPOINT_URL_S3'] || environment['AWS_ENDPOINT_URL'];
  const endpoint = (custom || awsEndpoint('s3', region)).replace(/\/+$/, '');
  const pathStyle = location.pathStyle ?? (Boolean(custom) || location.bucket.includes('.'));
  return pathStyle ? `${endpoint}/${location.bucket}` : endpoint.replace('://', `://${location.bucket}.`);
}

/** RFC 3986, as Signature Version 4 requires. */
function encode(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
