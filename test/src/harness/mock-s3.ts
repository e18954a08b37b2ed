// An S3 server in memory, on loopback, with conditional writes and switches for faults. It checks the access key ID, but no signature.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

const BUCKET = 'bucket';
const HANG_POLL_MS = 10;

const etagOf = (bytes: Uint8Array): string => createHash('md5').update(bytes).digest('hex');

export interface MockS3Options {
  /** A local address, if not loopback. */
  readonly host?: string;
  /** Those of another server, to serve the same bucket. */
  readonly objects?: Map<string, Uint8Array>;
}

export class MockS3 {
  /** The variables that a client needs. */
  readonly environment = {
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test-secret',
    AWS_SESSION_TOKEN: '',
  };
  /** By key, which includes the prefix. */
  readonly objects: Map<string, Uint8Array>;
  /** Every request that has arrived, also during an outage. */
  requests = 0;
  ignoresConditions = false;
  /** The round trip time. Half of it passes before a request is applied, and half after. */
  delayMs = 0;
  /** `refuse` resets each connection. `hang` holds requests until the outage ends, and then applies them, also abandoned ones. */
  outage: 'hang' | 'refuse' | undefined;
  /** Denies the GET of a missing object, and matches only unquoted ETags. */
  imitatesCeph = false;
  /** The error with which to respond to every request. */
  error: { readonly status: number; readonly code: string } | undefined;
  readonly #server: Server = createServer((request, response) => {
    this.#serve(request, response).catch(() => response.destroy());
  });

  private constructor(objects: Map<string, Uint8Array>) {
    this.objects = objects;
  }

  /** @param scope a test's context, which stops the server at its end */
  static async start(
    scope?: { after(hook: () => void): void },
    { host = '127.0.0.1', objects = new Map() }: MockS3Options = {},
  ): Promise<MockS3> {
    const mock = new MockS3(objects);
    await once(mock.#server.listen(0, host), 'listening');
    scope?.after(() => mock.stop());
    return mock;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** @param port that of a `Relay` to this server, to cut off one client */
  url(prefix: string, port: number = this.port): string {
    return `s3://${BUCKET}/${prefix}?endpoint=http://${(this.#server.address() as AddressInfo).address}:${port}`;
  }

  stop(): void {
    this.outage = 'refuse';
    this.#server.close().closeAllConnections();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    this.requests++;
    const body = Buffer.concat(await request.toArray());
    if (this.delayMs > 0) await sleep(this.delayMs / 2);
    while (this.outage === 'hang') await sleep(HANG_POLL_MS);
    if (this.outage === 'refuse') return void request.socket.resetAndDestroy();
    if (this.imitatesCeph) response.setHeader('x-amz-request-id', `tx${'0'.repeat(21)}-0065000000-1-default`);
    const result = this.#apply(request, response, body);
    if (this.delayMs > 0) await sleep(this.delayMs / 2);
    response.end(result);
  }

  /** Sets the response's status and headers. @returns its body */
  #apply(
    { method, url = '', headers }: IncomingMessage,
    response: ServerResponse,
    body: Buffer,
  ): Uint8Array | string {
    const refuse = (status: number, code: string): string => {
      response.statusCode = status;
      return `<Error><Code>${code}</Code></Error>`;
    };
    const { pathname, searchParams } = new URL(url, 'http://127.0.0.1');
    if (this.error !== undefined) return refuse(this.error.status, this.error.code);
    if (!headers.authorization?.includes(`Credential=${this.environment.AWS_ACCESS_KEY_ID}/`))
      return refuse(403, 'InvalidAccessKeyId');
    if (!pathname.startsWith(`/${BUCKET}/`)) return refuse(404, 'NoSuchBucket');
    if (searchParams.has('list-type')) return this.#list(searchParams.get('prefix') ?? '');
    const key = decodeURIComponent(pathname.slice(`/${BUCKET}/`.length));
    const stored = this.objects.get(key);
    if (method === 'DELETE') {
      this.objects.delete(key);
      return '';
    }
    if (method === 'GET') {
      if (stored === undefined)
        return this.imitatesCeph ? refuse(403, 'AccessDenied') : refuse(404, 'NoSuchKey');
      response.setHeader('etag', `"${etagOf(stored)}"`);
      return stored;
    }
    if (!this.ignoresConditions) {
      const expected = headers['if-match'];
      if (expected !== undefined && stored === undefined && !this.imitatesCeph)
        return refuse(404, 'NoSuchKey');
      const actual = stored && (this.imitatesCeph ? etagOf(stored) : `"${etagOf(stored)}"`);
      if (
        (expected !== undefined && expected !== actual) ||
        (headers['if-none-match'] === '*' && stored !== undefined)
      )
        return refuse(412, 'PreconditionFailed');
    }
    this.objects.set(key, body);
    response.setHeader('etag', `"${etagOf(body)}"`);
    return '';
  }

  #list(prefix: string): string {
    const keys = [...this.objects.keys()].filter((key) => key.startsWith(prefix)).sort();
    const rows = keys.map((key) => `<Contents><Key>${key.replaceAll('&', '&amp;')}</Key></Contents>`);
    return `<ListBucketResult><IsTruncated>false</IsTruncated>${rows.join('')}</ListBucketResult>`;
  }
}
