// Signed requests to the objects under one prefix of an S3 bucket, for the archive and the witness. Retries are up to the caller.
import { createHash, subtle } from 'node:crypto';
import type { BufferedResponse } from '@quorate/wire';
import type { S3Location } from '../../../config/archive-settings.ts';
import { MAX_S3_LISTING_BYTES } from '../limits.ts';
import {
  awsRequest,
  type Environment,
  type HttpOptions,
  type HttpRequest,
  PermanentError,
} from './aws-request.ts';
import { errorCodeOf, responseError, xmlTexts } from './aws-response.ts';
import { S3Credentials } from './s3-credentials.ts';

export interface ListingPage {
  readonly names: string[];
  /** Undefined on the last page. */
  readonly token: string | undefined;
}

export class S3Bucket {
  readonly prefix: string;
  readonly credentials: S3Credentials;
  hasResponded = false;
  readonly #options: HttpOptions;
  readonly #urlName: string;
  readonly #region: string;
  readonly #url: string;
  readonly #signingKeys = new Map<string, ArrayBuffer>();

  /** @param urlName what errors call the setting that names the bucket */
  constructor(location: S3Location, options: HttpOptions, urlName: string) {
    const { environment } = options;
    this.prefix = location.prefix;
    this.#options = options;
    this.#urlName = urlName;
    this.#region =
      location.region || environment['AWS_REGION'] || environment['AWS_DEFAULT_REGION'] || 'us-east-1';
    this.#url = bucketUrl(location, this.#region, environment);
    this.credentials = new S3Credentials(this.#region, options);
  }

  objectUrl(name: string): string {
    return `${this.#url}/${(this.prefix + name).split('/').map(encode).join('/')}`;
  }

  /** Lists the names that begin with `start`. */
  listingUrl(start: string): string {
    return `${this.#url}/?list-type=2&prefix=${encode(this.prefix + start)}`;
  }

  putRequest(name: string, body: Uint8Array, conditions: HttpRequest['headers'] = {}): HttpRequest {
    // A bucket with Object Lock requires a checksum, and this is the only one that every server accepts.
    const headers = { ...conditions, 'content-md5': createHash('md5').update(body).digest('base64') };
    return { method: 'PUT', url: this.objectUrl(name), headers, body };
  }

  /** @returns undefined if the object does not exist, or else the response, which may be an error */
  async get(
    name: string,
    limits: Pick<HttpRequest, 'signal' | 'maxBytes'>,
  ): Promise<BufferedResponse | undefined> {
    const request = { method: 'GET', url: this.objectUrl(name), ...limits } as const;
    let response = await this.send(request);
    // Ceph denies the GET of a missing object if the permission to list is limited to a prefix, so a listing has to decide.
    if (response.status >= 300 && errorCodeOf(response) === 'AccessDenied') {
      const page = await this.#listIfAllowed(name, limits.signal);
      // A listed object may have been created since the GET.
      if (page?.names.includes(name)) response = await this.send(request);
      else if (page !== undefined && page.token === undefined) return undefined;
    }
    return response.status >= 300 && errorCodeOf(response) === 'NoSuchKey' ? undefined : response;
  }

  async send(request: HttpRequest): Promise<BufferedResponse> {
    const { accessKeyId, secretAccessKey, sessionToken } = await this.credentials.get();
    // The error for an invalid header would quote it.
    if (/[^\x20-\x7e]/.test(accessKeyId + (sessionToken ?? '')))
      throw new PermanentError(
        'the S3 access key ID or session token contains a line break or another invalid character',
      );
    const { AwsV4Signer } = await import('aws4fetch');
    const digest = await subtle.digest(
      'SHA-256',
      (request.body ?? new Uint8Array(0)) as Uint8Array<ArrayBuffer>,
    );
    const { headers } = await new AwsV4Signer({
      accessKeyId,
      secretAccessKey,
      ...(sessionToken && { sessionToken }),
      method: request.method,
      url: request.url,
      headers: { ...request.headers, 'x-amz-content-sha256': Buffer.from(digest).toString('hex') },
      service: 's3',
      region: this.#region,
      cache: this.#signingKeys,
    }).sign();
    const response = await awsRequest({ ...request, headers: Object.fromEntries(headers) }, this.#options);
    this.hasResponded = true;
    return response;
  }

  /** @returns undefined for a partial listing, which would make objects look missing */
  parseListing(xml: string): ListingPage | undefined {
    const textsOf = xmlTexts(xml);
    const [token] = textsOf('NextContinuationToken');
    const isLast = textsOf('IsTruncated')[0] === 'false';
    if (!xml.includes('</ListBucketResult>') || (!isLast && !token)) return undefined;
    return {
      names: textsOf('Key').map((key) => key.slice(this.prefix.length)),
      token: isLast ? undefined : token,
    };
  }

  /** What to do about a response that points to another region or endpoint. */
  locationAdvice({ status, headers, body }: BufferedResponse): string | undefined {
    const textsOf = xmlTexts(String(body));
    const region = headers['x-amz-bucket-region'] ?? textsOf('Region')[0];
    if (region && region !== this.#region)
      return `the bucket is in region ${region}, not ${this.#region}: set region=${region} in ${this.#urlName}`;
    if (status >= 400) return undefined;
    const target = textsOf('Endpoint')[0] ?? headers.location?.split('?')[0];
    return `redirects are not followed: check the region and endpoint of ${this.#urlName}${target ? ` against ${target}` : ''}`;
  }

  /** @throws Error (rejects) only if a retry may help */
  async #listIfAllowed(start: string, signal: AbortSignal | undefined): Promise<ListingPage | undefined> {
    const response = await this.send({
      method: 'GET',
      url: this.listingUrl(start),
      signal,
      maxBytes: MAX_S3_LISTING_BYTES,
    });
    if (response.status < 300) return this.parseListing(String(response.body));
    const error = responseError(response);
    if (error instanceof PermanentError) return undefined;
    throw error;
  }
}

/** Path style is the default for other servers, and for dotted bucket names, which AWS's certificate does not cover. */
export function bucketUrl(location: S3Location, region: string, environment: Environment): string {
  const custom = location.endpoint || environment['AWS_ENDPOINT_URL_S3'] || environment['AWS_ENDPOINT_URL'];
  const endpoint = (
    custom || `https://s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`
  ).replace(/\/+$/, '');
  const pathStyle = location.pathStyle ?? (Boolean(custom) || location.bucket.includes('.'));
  return pathStyle ? `${endpoint}/${location.bucket}` : endpoint.replace('://', `://${location.bucket}.`);
}

/** RFC 3986, as Signature Version 4 requires. */
export function encode(text: string): string {
  return encodeURIComponent(text).replace(
    /[!'()*]/g,
    (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}
