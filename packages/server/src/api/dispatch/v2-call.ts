// One v2 request, with its route (see v2-routes.ts) and its caller.
import { STATUS_CODES } from 'node:http';
import type { EtcdError } from '@quorate/base';
import type { V2Request } from '@quorate/proto';
import { type HttpRequest, type HttpResponse, type PeerInfo, peerCommonName } from '@quorate/wire';
import type { ActivityRecorder } from './activity/recorder.ts';
import { V2Meter } from './activity/v2-meter.ts';
import type { Caller } from './caller.ts';
import type { Category, Complete, KeyRange, RequestObserver, Subject } from './completion.ts';
import { copyOf, HeldOutput } from './held-output.ts';
import { peerLookup } from './http-peer.ts';
import type { V2Permission, V2Route } from './v2-routes.ts';

/** What v2 handlers use of a response. The status can be set only through `writeHead`, where observers see it. */
export type V2Response = Pick<
  HttpResponse,
  'writeHead' | 'flushHeaders' | 'write' | 'end' | 'on' | 'destroyed' | 'destroy' | 'headersSent'
> & {
  /** Reports the nodes of a listing. */
  countKeys?(count: number): void;
};

export interface V2Observers {
  readonly requestObserver?: RequestObserver | undefined;
  readonly activity?: ActivityRecorder | undefined;
}

export class V2Call implements Caller {
  readonly api = 'v2';
  readonly route: V2Route;
  readonly request: HttpRequest;
  readonly response: V2Response;
  /** The path after the route's own, with its leading slash. */
  readonly rest: string;
  readonly access: 'read' | 'write';
  identity: Caller['identity'];
  authError: EtcdError | undefined;
  isAuthorized = false;
  login: Caller['login'];
  /** The hash that the v2 password of the request has matched. */
  passwordHash: string | undefined;
  /** Whether `identity` is a user of the v3 API, which stands in while only that API has authentication. */
  hasV3Identity = false;
  /** The size of the body that was read. */
  bodyBytes = 0;
  /** Whether the request has been charged to the memory limit for waiting requests, so that it is not charged twice. */
  isWaiting = false;
  /** The parsed request on /v2/keys. */
  keyRequest: V2Request | undefined;
  /** What a handler found in the body, for the audit log. */
  target: Subject['target'];
  #peer: PeerInfo | undefined;

  constructor(
    route: V2Route,
    rest: string,
    request: HttpRequest,
    response: HttpResponse,
    { requestObserver, activity }: V2Observers,
  ) {
    this.route = route;
    this.rest = rest;
    this.request = request;
    this.access = request.method === 'GET' || request.method === 'HEAD' ? 'read' : 'write';
    const complete = requestObserver && this.#observe(requestObserver);
    const reported = complete === undefined ? response : observed(response, complete);
    const meter = activity && new V2Meter(activity, this, reported);
    // Read the peer's address now, because a closed socket no longer has it.
    if (meter?.weight) this.#peer ??= peerOf(request);
    this.response = meter ?? reported;
  }

  get method(): string {
    return `${this.request.method} ${this.route.path}`;
  }

  get category(): Category {
    return this.access === 'write' && this.permission !== 'key' ? 'admin' : this.access;
  }

  /** The key in v3's terms: a recursive request covers the range of its directory. */
  get keyRange(): KeyRange | undefined {
    if (this.permission !== 'key') return undefined;
    if (this.keyRequest?.recursive !== true) return { key: this.rest || '/' };
    const directory = this.rest.endsWith('/') ? this.rest.slice(0, -1) : this.rest;
    return { key: `${directory}/`, rangeEnd: Buffer.from(`${directory}0`) };
  }

  get permission(): V2Permission {
    return this.access === 'read' ? this.route.read : this.route.write;
  }

  get peer(): PeerInfo {
    this.#peer ??= peerOf(this.request);
    return this.#peer;
  }

  header(name: string): string | undefined {
    const value = this.request.headers[name];
    return typeof value === 'string' && value !== '' ? value : undefined;
  }

  #observe(observer: RequestObserver): Complete | undefined {
    // Read the peer's address now, because a closed socket no longer has it.
    this.#peer = peerOf(this.request);
    return observer.begin({
      api: 'v2',
      method: this.method,
      category: this.category,
      caller: this,
      mayLogIn: this.permission !== 'public' && this.header('authorization') !== undefined,
      header: (name) => this.header(name),
      subject: () => this.#subject(),
    });
  }

  #subject(): Subject {
    const { rest, keyRequest } = this;
    if (this.permission !== 'key')
      return { target: { ...(rest.length > 1 && { name: rest.slice(1) }), ...this.target } };
    const target = {
      ...(keyRequest?.recursive && { recursive: true }),
      ...(keyRequest?.wait && { wait: true }),
    };
    return { key: rest || '/', target };
  }
}

const peerOf = peerLookup(peerCommonName);

function observed(response: HttpResponse, complete: Complete): V2Response {
  const drainListeners: (() => void)[] = [];
  let owesDrain = false;
  const output = new HeldOutput(() => {
    if (owesDrain) for (const listener of [...drainListeners]) listener();
  });
  const keep = <T>(chunk: T) => (output.isHeld && chunk instanceof Uint8Array ? copyOf(chunk) : chunk);
  return {
    writeHead: (code, headers) => {
      // Report the status text instead of the message in the body, which quotes values if a comparison failed.
      const error = code >= 400 ? STATUS_CODES[code] : undefined;
      output.waitFor(complete({ code, error, revision: Number(headers?.['X-Etcd-Index']) || undefined }));
      // Copy the headers if they are held back, because handlers reuse one object for all their responses.
      const kept = output.isHeld ? { ...headers } : headers;
      output.run(() => response.writeHead(code, kept));
    },
    flushHeaders: () => output.run(() => response.flushHeaders()),
    write: (chunk) => {
      if (!output.isHeld) return response.write(chunk);
      const kept = keep(chunk);
      output.run(() => {
        owesDrain = response.write(kept);
      });
      return false;
    },
    end: (chunk) => {
      const kept = keep(chunk);
      output.run(() => {
        owesDrain = false;
        response.end(kept);
      });
    },
    on: (event, listener) => {
      if (event === 'drain') drainListeners.push(listener);
      return response.on(event, listener);
    },
    destroy: () => response.destroy?.(),
    get headersSent() {
      return output.isHeld || response.headersSent;
    },
    get destroyed() {
      return response.destroyed;
    },
  };
}
