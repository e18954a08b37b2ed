// A mock S3 bucket on loopback. It stores what a member uploads, and generates the names of an old span as they are listed.
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { OldSpan } from '../../test/dist/harness/old-archive.js';

const PAGE_NAMES = 1000;
const DETAILS = `<LastModified>2027-01-01T00:00:00.000Z</LastModified><ETag>&quot;${'0'.repeat(32)}&quot;</ETag><Size>100</Size><StorageClass>STANDARD</StorageClass>`;

export class OldBucket {
  readonly #server = createServer(
    (request, response) => void this.#serve(request, response).catch(() => response.destroy()),
  );
  readonly #objects = new Map<string, Buffer>();
  /** Positions in the old span. */
  readonly deleted: Set<number> = new Set();
  old: OldSpan = { folder: '', objectCount: 0, nameAt: () => '' };

  /** @returns the archive's URL */
  async listen(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return `s3://bucket?endpoint=http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname, searchParams: query } = new URL(request.url ?? '', 'http://127.0.0.1');
    const name = decodeURIComponent(pathname.slice('/bucket/'.length));
    const body = Buffer.concat(await request.toArray());
    if (request.method === 'PUT') this.#objects.set(name, body);
    if (request.method === 'DELETE' && !this.#objects.delete(name))
      this.deleted.add(this.#positionAfter(name) - 1);
    if (request.method !== 'GET') return response.end();
    if (query.has('list-type'))
      return response.end(
        this.#page(
          query.get('prefix') ?? '',
          query.get('continuation-token') ?? query.get('start-after') ?? '',
        ),
      );
    const object = this.#objects.get(name);
    return response.writeHead(object ? 200 : 404).end(object ?? '<Error><Code>NoSuchKey</Code></Error>');
  }

  #page(prefix: string, after: string): string {
    const { folder, objectCount, nameAt } = this.old;
    const end = `${folder}/`.startsWith(prefix) ? objectCount : 0;
    const names: string[] = [];
    for (let at = this.#positionAfter(after); at < end && names.length < PAGE_NAMES; at++)
      if (!this.deleted.has(at)) names.push(nameAt(at));
    const uploaded = [...this.#objects.keys()].filter((name) => name.startsWith(prefix) && name > after);
    names.push(...uploaded.sort().slice(0, PAGE_NAMES - names.length));
    const next = `<IsTruncated>${names.length === PAGE_NAMES}</IsTruncated><NextContinuationToken>${names.at(-1)}</NextContinuationToken>`;
    return `<ListBucketResult>${next}${names.map((name) => `<Contents><Key>${name}</Key>${DETAILS}</Contents>`).join('')}</ListBucketResult>`;
  }

  #positionAfter(name: string): number {
    let low = 0;
    for (let high = this.old.objectCount; low < high; ) {
      const middle = (low + high) >> 1;
      if (this.old.nameAt(middle) > name) high = middle;
      else low = middle + 1;
    }
    return low;
  }
}
