// Servers on loopback whose responses a test scripts, and a store that uses one.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import {
  type S3Options,
  S3Store,
} from '../../../packages/server/dist/maintenance/archive/stores/s3-store.js';
import type { CertificatePaths } from '../harness/certificates.ts';

type Handler = (request: IncomingMessage, response: ServerResponse, body: Buffer) => unknown;

export const KEYS: Readonly<Record<string, string>> = {
  AWS_ACCESS_KEY_ID: 'test',
  AWS_SECRET_ACCESS_KEY: 'secret',
};

export async function serve(t: TestContext, handle: Handler, tls?: CertificatePaths): Promise<string> {
  const server = tls
    ? createTlsServer({ cert: readFileSync(tls.cert), key: readFileSync(tls.key) })
    : createServer();
  server.on('request', async (request: IncomingMessage, response: ServerResponse) =>
    handle(request, response, Buffer.concat(await request.toArray())),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `${tls ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

export function storeAt(endpoint: string, options: Partial<S3Options> = {}): S3Store {
  const location = { bucket: 'b', prefix: '', endpoint, region: undefined, pathStyle: undefined };
  return new S3Store({ kind: 's3', ...location }, { environment: KEYS, ...options });
}

export const refuse = (response: ServerResponse, status: number, code: string, more = ''): unknown =>
  response.writeHead(status).end(`<Error><Code>${code}</Code>${more}</Error>`);
