// Random v2 requests, in a tree so small that they often touch the same nodes.
import type { Draw } from '@quorate/simulator';
import type { RawRequest } from '../../../../packages/server/dist/api/v2/testing/raw-http.js';

const FILES = ['/a', '/b', '/d/x', '/d/y', '/d/e/z', '/d/_h', '/_h/x', '/%D0%BA%20<'];
const DIRECTORIES = ['/d', '/d', '/d/e', '/q', '/_h', '/'];
/** Paths that are not normalized, or that lead below a file. */
const ODD_PATHS = ['/a/', '/d//x', '/./a', '/a/x', ''];
const VALUES = ['', '1', '2', 'x y', '<&>', 'é€', '"\\\n'];
/** These TTLs are so long and so far apart that the time between two responses does not matter. */
const TTLS = ['1000', '2000', '50000', '1000000', ''];
const BOOLEANS = ['true', 'true', 'true', 'false', '1', '0'];
const BAD = ['', 'x', '-1', '1.5', 'yes', '%zz', '99999999999999999999'];
/** Endpoints other than the keys, including some that do not exist. */
const PAGES = [
  ...['members', 'members/', 'members/leader', 'members/12', 'members/x', 'machines', 'machines/'],
  ...['stats/leader', 'stats/x', 'stats', '', 'keysx', 'keys/a/../b', 'nothing'],
];
const METHODS = ['GET', 'GET', 'GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS'];
const FORM = 'application/x-www-form-urlencoded';

export interface V2Step {
  readonly request: RawRequest;
  /** The response may arrive only after later requests, or never. */
  readonly waits: boolean;
}

export class V2Requests {
  readonly #draw: Draw;
  /** The store's index in the last response. */
  index = 0;

  constructor(draw: Draw) {
    this.#draw = draw;
  }

  next(): V2Step {
    const draw = this.#draw;
    switch (draw.weighted({ get: 30, put: 40, post: 6, delete: 14, wait: 4, stats: 1, page: 2 })) {
      case 'put':
        return this.#step('PUT', this.#changes());
      case 'post':
        return this.#step('POST', this.#some({ value: 0.9, ttl: 0.2, dir: 0.1, noValueOnSuccess: 0.1 }));
      case 'delete':
        return this.#step(
          'DELETE',
          this.#some({ recursive: 0.3, dir: 0.3, prevValue: 0.15, prevIndex: 0.15 }),
        );
      case 'wait':
        return this.#wait();
      case 'page':
        return {
          request: { method: draw.pick(METHODS), target: `/v2/${draw.pick(PAGES)}` },
          waits: false,
        };
      case 'stats':
        return { request: { method: 'GET', target: '/v2/stats/store' }, waits: false };
      default:
        return this.#step(
          draw.chance(0.03) ? 'HEAD' : 'GET',
          this.#some({ recursive: 0.4, sorted: 0.5, quorum: 0.3 }),
        );
    }
  }

  #changes(): URLSearchParams {
    const draw = this.#draw;
    if (draw.chance(0.1))
      return this.#some({ refresh: 1, ttl: 0.9, value: 0.05, prevExist: 0.6, prevValue: 0.1 });
    return this.#some({
      value: 0.85,
      ttl: 0.15,
      dir: 0.15,
      prevExist: 0.25,
      prevValue: 0.15,
      prevIndex: 0.1,
      noValueOnSuccess: 0.05,
      refresh: 0.02,
    });
  }

  /** Parameters, each with its probability. */
  #some(chances: Readonly<Record<string, number>>): URLSearchParams {
    const draw = this.#draw;
    const some = new URLSearchParams();
    for (const [name, chance] of Object.entries(chances)) {
      if (draw.chance(chance)) some.append(name, draw.chance(0.01) ? draw.pick(BAD) : this.#valueOf(name));
    }
    return some;
  }

  /** Usually a path of the requested kind. */
  #path(isDirectory: boolean): string {
    const draw = this.#draw;
    if (draw.chance(0.04)) return draw.pick(ODD_PATHS);
    return draw.pick(isDirectory === draw.chance(0.9) ? DIRECTORIES : FILES);
  }

  #valueOf(name: string): string {
    const draw = this.#draw;
    if (name === 'value' || name === 'prevValue') return draw.pick(VALUES);
    if (name === 'ttl') return draw.pick(TTLS);
    if (name === 'prevIndex') return String(draw.whole(Math.max(0, this.index - 15), this.index));
    return draw.pick(BOOLEANS);
  }

  /** Parameters go into the query, or into the body as a form. */
  #step(method: string, parameters: URLSearchParams): V2Step {
    const draw = this.#draw;
    const isForDirectories = method === 'POST' || parameters.has('dir') || parameters.has('recursive');
    const target = `/v2/keys${this.#path(isForDirectories)}`;
    const text = parameters.toString();
    if ((method === 'PUT' || method === 'POST') && draw.chance(0.7)) {
      const headers = { 'Content-Type': draw.chance(0.02) ? draw.pick(['text/plain', 'x', '']) : FORM };
      return { request: { method, target, headers, body: text }, waits: false };
    }
    return { request: { method, target: text === '' ? target : `${target}?${text}` }, waits: false };
  }

  #wait(): V2Step {
    const draw = this.#draw;
    const parameters = this.#some({ recursive: 0.6, sorted: 0.1 });
    parameters.append('wait', 'true');
    // The wait starts now, at a recent or near-future index, or at an index that may have left the history.
    const index = draw.pick([undefined, this.index + draw.whole(-30, 5), draw.whole(0, this.index)]);
    if (index !== undefined) parameters.append('waitIndex', String(Math.max(0, index)));
    const target = `/v2/keys${this.#path(parameters.has('recursive'))}?${parameters}`;
    return { request: { method: 'GET', target }, waits: true };
  }
}
