// An archive in an S3 bucket. It uses only PutObject, GetObject, DeleteObject and ListObjectsV2, which every S3 server has.

import { setTimeout as sleep } from 'node:timers/promises';
import { Backoff } from '@quorate/base';
import type { BufferedResponse } from '@quorate/wire';
import type { S3Location } from '../../../config/archive-settings.ts';
import { ArchiveError } from '../archive-error.ts';
import {
  MAX_EMPTY_LISTING_PAGES,
  MAX_S3_LISTING_BYTES,
  MAX_S3_OBJECT_BYTES,
  S3_ATTEMPTS,
  S3_MAX_RETRY_MS,
  S3_PARALLEL_DELETES,
  S3_RETRY_MS,
} from '../limits.ts';
import { type HttpOptions, type HttpRequest, PermanentError } from './aws-request.ts';
import { errorCodeOf, responseError } from './aws-response.ts';
import type { ObjectStore, Skip } from './object-store.ts';
import { encode, type ListingPage, S3Bucket } from './s3-bucket.ts';

/** Extends the retries of S3 requests, for a caller that would lose its work if a request failed. */
export interface RetryPolicy {
  /** How long to repeat a request. It applies once the server has responded, so that a wrong endpoint fails at once. */
  readonly forMs: number;
  /** Called before each attempt beyond the usual number. */
  onRetry(reason: string): void;
}

export interface S3Options extends HttpOptions {
  readonly retry?: RetryPolicy | undefined;
  /** Default: `MAX_EMPTY_LISTING_PAGES`. */
  readonly maxEmptyPages?: number;
}

export class S3Store implements ObjectStore {
  readonly parallelDeletes: number = S3_PARALLEL_DELETES;
  readonly #options: S3Options;
  readonly #bucket: S3Bucket;

  constructor(location: S3Location, options: S3Options) {
    this.#options = options;
    this.#bucket = new S3Bucket(location, options, 'the archive URL');
  }

  async put(name: string, body: Uint8Array): Promise<void> {
    await this.#request(this.#bucket.putRequest(name, body));
  }

  get(name: string, maxBytes: number = MAX_S3_OBJECT_BYTES): Promise<Uint8Array | undefined> {
    return this.#request({ method: 'GET', url: this.#bucket.objectUrl(name) }, () =>
      this.#bucket.get(name, { maxBytes }),
    );
  }

  async delete(name: string): Promise<void> {
    await this.#request({ method: 'DELETE', url: this.#bucket.objectUrl(name) });
  }

  async *list(folder?: string, skip?: Skip): AsyncGenerator<readonly string[]> {
    const url = this.#bucket.listingUrl(folder === undefined ? '' : `${folder}/`);
    let [position, last, skippedTo] = ['', '', ''];
    // A server that lists out of order, or ignores start-after, is read to the end.
    let isOrdered = true;
    // The token and the last name of each page since the last skip, after which such a server starts over.
    const seen = new Set<string>();
    const { maxEmptyPages = MAX_EMPTY_LISTING_PAGES } = this.#options;
    for (let emptyPages = 0; ;) {
      const { names, token } = await this.#listPage(url + position);
      emptyPages = names.length > 0 ? 0 : emptyPages + 1;
      if (emptyPages > maxEmptyPages)
        throw new ArchiveError(
          'UNAVAILABLE',
          `GET ${url}: the listing has more than ${maxEmptyPages} empty pages in a row; if the bucket is versioned, remove its expired delete markers`,
        );
      const marks = [`token ${token}`, ...names.slice(-1).map((name) => `name ${name}`)];
      if (token !== undefined && marks.some((mark) => seen.has(mark)))
        throw new ArchiveError(
          'UNAVAILABLE',
          `GET ${url}: the listing repeats a page; check that the server, and any proxy, supports continuation-token`,
        );
      for (const mark of marks) seen.add(mark);
      for (const name of names) {
        isOrdered &&= name >= last;
        last = name;
      }
      yield skippedTo === '' ? names : names.filter((name) => name > skippedTo);
      if (token === undefined) return;
      const target = isOrdered && names.length > 0 ? skip?.(last) : undefined;
      if (target === undefined || target <= last) position = `&continuation-token=${encode(token)}`;
      else {
        seen.clear();
        [position, last, skippedTo] = [
          `&start-after=${encode(this.#bucket.prefix + target)}`,
          target,
          target,
        ];
      }
    }
  }

  async #listPage(url: string): Promise<ListingPage> {
    const page = this.#bucket.parseListing(
      String(await this.#request({ method: 'GET', url, maxBytes: MAX_S3_LISTING_BYTES })),
    );
    if (page !== undefined) return page;
    throw new ArchiveError('UNAVAILABLE', `GET ${url}: the response is not a complete S3 listing`);
  }

  /** Retries network errors, throttling and server errors. @returns undefined for a missing object */
  async #request(
    request: HttpRequest,
    send: () => Promise<BufferedResponse | undefined> = () => this.#bucket.send(request),
  ): Promise<Buffer | undefined> {
    const { signal, retry } = this.#options;
    const backoff = new Backoff(S3_RETRY_MS, S3_MAX_RETRY_MS);
    let failedAtMs: number | undefined;
    for (let attempt = 1; ; attempt++) {
      try {
        return this.#bodyOf(request, await send(), attempt);
      } catch (error) {
        const reason = `${request.method} ${request.url}: ${(error as Error).message}`;
        failedAtMs ??= performance.now();
        const isInRetryPeriod =
          this.#bucket.hasResponded && performance.now() - failedAtMs < (retry?.forMs ?? 0);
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

  #bodyOf(
    { method }: HttpRequest,
    response: BufferedResponse | undefined,
    attempt: number,
  ): Buffer | undefined {
    if (response === undefined || response.status < 300) return response?.body;
    const code = errorCodeOf(response);
    if (code === 'NoSuchKey' && method !== 'PUT') return undefined;
    if (code === 'ExpiredToken' && attempt < S3_ATTEMPTS && this.#bucket.credentials.forget())
      throw new Error('the session has expired');
    if (code === 'InvalidObjectState')
      throw responseError(
        response,
        'a lifecycle rule has moved the object to cold storage: restore it in S3 first',
      );
    throw responseError(response, this.#bucket.locationAdvice(response));
  }
}
