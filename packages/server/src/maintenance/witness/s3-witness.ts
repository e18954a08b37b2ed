// A witness in an S3 bucket. The version is the ETag, and a write is one PutObject with If-Match or If-None-Match.
// The store cannot tell whether a server ignores these headers. The caller must test that with a stale write.
import { type BufferedResponse, rememberingLookup } from '@quorate/wire';
import type { S3Location } from '../../config/archive-settings.ts';
import type { StoredObject, WitnessStore } from '../../contracts/witness-store.ts';
import type { Environment } from '../archive/stores/aws-request.ts';
import { errorCodeOf, responseError } from '../archive/stores/aws-response.ts';
import { S3Bucket } from '../archive/stores/s3-bucket.ts';
import { MAX_WITNESS_OBJECT_BYTES, S3_WITNESS_DEADLINE_MS } from './limits.ts';

const [OK, UNAUTHORIZED, FORBIDDEN, PRECONDITION_FAILED, NOT_IMPLEMENTED] = [200, 401, 403, 412, 501];
/** Besides status 412, Amazon S3 uses these for If-Match on a missing object, and for the loser of concurrent writes. */
const REFUSAL_CODES = ['NoSuchKey', 'ConditionalRequestConflict'];
const CEPH_REQUEST_ID = /^tx[0-9a-f]{21}-[0-9a-f]{10}/;

export class S3Witness implements WitnessStore {
  readonly #bucketName: string;
  readonly #bucket: S3Bucket;
  readonly #closed = new AbortController();
  readonly #calls = new Set<AbortController>();

  constructor(location: S3Location, environment: Environment) {
    // These options limit the requests for credentials, which calls share.
    const options = { environment, signal: this.#closed.signal, stallMs: S3_WITNESS_DEADLINE_MS };
    // The name server may run on the peer's host, and fail just when the record is needed.
    const lookup = rememberingLookup();
    this.#bucketName = location.bucket;
    this.#bucket = new S3Bucket(location, { ...options, lookup }, '--witness-url');
  }

  read(name: string): Promise<StoredObject | undefined> {
    return this.#call('GET', name, async (signal) => {
      const response = await this.#bucket.get(name, { signal, maxBytes: MAX_WITNESS_OBJECT_BYTES });
      return response && { bytes: response.body, version: this.#versionOf(response) };
    });
  }

  write(name: string, bytes: Uint8Array, version: string | undefined): Promise<string | undefined> {
    const condition = version === undefined ? { 'if-none-match': '*' } : { 'if-match': version };
    return this.#call('PUT', name, async (signal) => {
      const response = await this.#bucket.send({
        ...this.#bucket.putRequest(name, bytes, condition),
        signal,
      });
      const isRefused =
        response.status === PRECONDITION_FAILED || REFUSAL_CODES.includes(errorCodeOf(response) ?? '');
      return isRefused ? undefined : this.#versionOf(response);
    });
  }

  close(): void {
    this.#closed.abort(new Error('the witness store is closed'));
    for (const call of this.#calls) call.abort(this.#closed.signal.reason);
  }

  async #call<T>(method: string, name: string, run: (signal: AbortSignal) => Promise<T>): Promise<T> {
    this.#closed.signal.throwIfAborted();
    const call = new AbortController();
    const timer = setTimeout(
      () => call.abort(new Error(`timed out after ${S3_WITNESS_DEADLINE_MS} ms`)),
      S3_WITNESS_DEADLINE_MS,
    );
    this.#calls.add(call);
    try {
      return await run(call.signal);
    } catch (error) {
      const { message } = (call.signal.reason ?? error) as Error;
      // An endpoint from the environment may contain a password.
      throw new Error(`${method} ${this.#bucket.objectUrl(name)}: ${message}`.replace(/\/\/[^/\s]*@/g, '//'));
    } finally {
      clearTimeout(timer);
      this.#calls.delete(call);
    }
  }

  /** @throws Error unless the response is a success */
  #versionOf(response: BufferedResponse): string {
    const { status, headers } = response;
    if (status !== OK) {
      if (errorCodeOf(response) === 'ExpiredToken') this.#bucket.credentials.forget();
      throw responseError(response, this.#bucket.locationAdvice(response) ?? this.#adviceFor(response));
    }
    if (!headers.etag) throw new Error('the response has no ETag; check that the endpoint is an S3 server');
    // Some releases of Ceph never match a quoted ETag, whereas R2 has required the quotes.
    const isCeph = CEPH_REQUEST_ID.test(String(headers['x-amz-request-id']));
    return isCeph ? headers.etag.replaceAll('"', '') : headers.etag;
  }

  #adviceFor(response: BufferedResponse): string | undefined {
    const { status } = response;
    const code = errorCodeOf(response);
    if (code === 'NoSuchBucket') return `create the bucket ${this.#bucketName}, or correct --witness-url`;
    if (status === NOT_IMPLEMENTED || code === 'NotImplemented')
      return 'a witness needs a server that implements conditional writes (If-Match and If-None-Match on PutObject)';
    if (code === 'RequestTimeTooSkewed') return "correct this host's clock";
    if (code === 'AccessDenied')
      return `the credentials need s3:GetObject, s3:PutObject and s3:ListBucket for ${this.#bucketName}/${this.#bucket.prefix}*`;
    if (status === UNAUTHORIZED || status === FORBIDDEN || code === 'ExpiredToken' || code === 'InvalidToken')
      return 'check the S3 credentials, such as AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY';
    return undefined;
  }
}
