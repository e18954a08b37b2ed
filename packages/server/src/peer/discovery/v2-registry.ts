// The registry for `--discovery URL`: the keys under the URL's path, accessed through the v2 API. The service is a public
// discovery service, or any etcd with the v2 API.
import type { Clock } from '@quorate/base';
import type { BufferedResponse } from '@quorate/wire';
import { DiscoveryFailure, RegistryUnavailable, reasons } from './failures.ts';
import type { Registration, Registrations, Registry } from './join-registry.ts';
import { V2_REQUEST_TIMEOUT_MS, V2_WATCH_TIMEOUT_MS } from './limits.ts';
import { parseProxyUrl, RequestTimeout, V2Transport } from './v2-transport.ts';

const KEY_NOT_FOUND = 100;
const NODE_EXISTS = 105;

/** The fields of a v2 response node that discovery uses. */
interface Node {
  readonly key: string;
  readonly value: string;
  readonly createdIndex: number;
  readonly nodes: readonly Omit<Node, 'nodes'>[];
}

export interface V2RegistryOptions {
  /** `--discovery`: the URL of the service, with the token as its path. */
  readonly url: string;
  /** `--discovery-proxy`. */
  readonly proxy: string;
  readonly clock: Clock;
  /** Fails the requests in flight, and all later ones. */
  readonly signal?: AbortSignal | undefined;
}

export class V2Registry implements Registry {
  readonly address: string;
  readonly #base: URL;
  readonly #transport: V2Transport;

  /** @throws DiscoveryFailure if the URL or the proxy is invalid */
  constructor({ url, proxy, clock, signal }: V2RegistryOptions) {
    this.#base = parseDiscoveryUrl(url);
    this.#transport = new V2Transport(parseProxyUrl(proxy), clock, signal);
    this.address = `${this.#base.origin}${this.#base.pathname}`;
  }

  async size(): Promise<string> {
    const response = await this.#get('/_config/size', 'quorum=false&recursive=false&sorted=false');
    const error = errorOf(response);
    if (error?.code === KEY_NOT_FOUND) throw new DiscoveryFailure(reasons.sizeNotFound);
    if (error !== undefined) throw new DiscoveryFailure(error.text);
    return nodeOf(response).value;
  }

  async list(): Promise<Registrations> {
    const response = await this.#get('', 'quorum=false&recursive=false&sorted=false');
    const error = errorOf(response);
    if (error?.code === KEY_NOT_FOUND) throw new DiscoveryFailure(reasons.tokenNotFound);
    if (error !== undefined) throw new DiscoveryFailure(error.text);
    const position = Number(response.headers['x-etcd-index']);
    if (!Number.isSafeInteger(position)) throw new DiscoveryFailure(reasons.badEndpoint);
    const members = nodeOf(response)
      .nodes.map((node) => ({ ...node, id: node.key.slice(node.key.lastIndexOf('/') + 1) }))
      .filter(({ id }) => id !== '_config')
      .sort((a, b) => a.createdIndex - b.createdIndex)
      .map(({ id, value }) => ({ id, value }));
    return { members, position };
  }

  async register({ id, value }: Registration): Promise<'registered' | 'taken'> {
    const response = await this.#transport.send({
      method: 'PUT',
      url: this.#url(`/${id}`, 'prevExist=false'),
      form: `value=${encodeURIComponent(value)}`,
      timeoutMs: V2_REQUEST_TIMEOUT_MS,
    });
    const error = errorOf(response);
    if (error?.code === NODE_EXISTS) return 'taken';
    if (error !== undefined) throw new DiscoveryFailure(error.text);
    return 'registered';
  }

  async changed(position: number): Promise<void> {
    try {
      // The response is ignored, because the caller reads the whole list again, which covers every kind of change.
      await this.#transport.send({
        method: 'GET',
        url: this.#url('', `wait=true&recursive=true&waitIndex=${position + 1}`),
        timeoutMs: V2_WATCH_TIMEOUT_MS,
      });
    } catch (error) {
      if (!(error instanceof RequestTimeout)) throw error;
    }
  }

  close(): void {
    // Nothing to close: each request has its own connection, which closes with it.
  }

  #get(key: string, query: string): Promise<BufferedResponse> {
    return this.#transport.send({
      method: 'GET',
      url: this.#url(key, query),
      timeoutMs: V2_REQUEST_TIMEOUT_MS,
    });
  }

  #url(key: string, query: string): URL {
    return new URL(`${this.#base.pathname}${key}?${query}`, this.#base);
  }
}

/** The URL with a clean path: no double slashes, none at the end. @throws DiscoveryFailure */
export function parseDiscoveryUrl(text: string): URL {
  const url = parseUrl(text);
  if (url.protocol !== 'http:' && url.protocol !== 'https:') throw new DiscoveryFailure(reasons.invalidUrl);
  const path = url.pathname.split('/').filter((part) => part !== '');
  if (path.length === 0) throw new DiscoveryFailure(`${reasons.invalidUrl}: missing token`);
  return parseUrl(`/${path.join('/')}`, url);
}

function parseUrl(text: string, base?: URL): URL {
  try {
    return new URL(text, base);
  } catch {
    throw new DiscoveryFailure(reasons.invalidUrl);
  }
}

function parsed(response: BufferedResponse): Record<string, unknown> {
  // A discovery service always responds with a JSON object. Anything else, such as a web page, means a wrong endpoint.
  if (response.body.length === 0) throw new RegistryUnavailable('the response is empty');
  let value: unknown;
  try {
    value = JSON.parse(response.body.toString());
  } catch {
    throw new DiscoveryFailure(reasons.badEndpoint);
  }
  if (typeof value !== 'object' || value === null) throw new DiscoveryFailure(reasons.badEndpoint);
  return value as Record<string, unknown>;
}

/** The error in a response, or undefined on success. @throws DiscoveryFailure, RegistryUnavailable */
export function errorOf(
  response: BufferedResponse,
): { readonly code: number; readonly text: string } | undefined {
  if (response.status === 200 || response.status === 201) return undefined;
  const { errorCode, message, cause, index } = parsed(response);
  if (typeof errorCode !== 'number') throw new DiscoveryFailure(reasons.badEndpoint);
  return { code: errorCode, text: `${errorCode}: ${message} (${cause}) [${index}]` };
}

/** The node in a response. @throws DiscoveryFailure, RegistryUnavailable */
export function nodeOf(response: BufferedResponse): Node {
  const { node } = parsed(response);
  if (typeof node !== 'object' || node === null) throw new DiscoveryFailure(reasons.badEndpoint);
  const { nodes } = node as Record<string, unknown>;
  const children = Array.isArray(nodes) ? nodes : [];
  return { ...readNode(node), nodes: children.map((child: unknown) => readNode(Object(child) as object)) };
}

/** Reads a node without its children. Discovery does not need deeper levels. */
function readNode(node: object): Omit<Node, 'nodes'> {
  const { key, value, createdIndex } = node as Record<string, unknown>;
  return {
    key: typeof key === 'string' ? key : '',
    value: typeof value === 'string' ? value : '',
    createdIndex: typeof createdIndex === 'number' ? createdIndex : 0,
  };
}
