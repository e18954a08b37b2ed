// One HTTP request, as the product's handler sees it.
import { EventEmitter } from 'node:events';
import type { HttpHandler, HttpResponse } from '@quorate/wire';
import type { V2Http } from '../drawn/v2-requests.ts';

export function serveHttp(handler: HttpHandler, { body, ...head }: V2Http, response: SimResponse): void {
  const socket = { remoteAddress: '10.1.0.1', remotePort: 1024 };
  const request = Object.assign(new EventEmitter(), head, {
    httpVersion: '1.1',
    socket,
    pause() {},
    resume() {},
  });
  handler(request, response);
  request.emit('data', Buffer.from(body));
  request.emit('end');
}

type HeaderValue = string | number | string[];

export class SimResponse extends EventEmitter implements HttpResponse {
  statusCode = 200;
  headersSent = false;
  writableEnded = false;
  destroyed = false;
  readonly #chunks: Buffer[] = [];
  readonly #headers = new Map<string, HeaderValue>();

  get body(): string {
    return Buffer.concat(this.#chunks).toString();
  }

  setHeader(name: string, value: HeaderValue): void {
    this.#headers.set(name.toLowerCase(), value);
  }

  getHeader(name: string): HeaderValue | undefined {
    return this.#headers.get(name.toLowerCase());
  }

  removeHeader(name: string): void {
    this.#headers.delete(name.toLowerCase());
  }

  hasHeader(name: string): boolean {
    return this.#headers.has(name.toLowerCase());
  }

  writeHead(status: number, headers: Record<string, HeaderValue> = {}): void {
    this.statusCode = status;
    for (const [name, value] of Object.entries(headers)) this.setHeader(name, value);
    this.headersSent = true;
  }

  flushHeaders(): void {}

  write(chunk: string | Uint8Array): boolean {
    this.#chunks.push(Buffer.from(chunk));
    return true;
  }

  end(chunk: string | Uint8Array = ''): void {
    this.write(chunk);
    this.writableEnded = true;
    this.emit('finish');
    this.destroy();
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.emit('close');
  }
}
