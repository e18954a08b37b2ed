// The cost of authentication: the same load on one member with auth disabled and enabled, in alternation.
import { PutRequest, RangeRequest, services } from '@quorate/proto';
import { grpcLoad, httpLoad, type LoadResult } from '../load.ts';
import type { RunningServer } from '../servers.ts';
import { median } from '../statistics.ts';
import type { Figure, Workload } from '../workload.ts';
import { fill, keyOf } from './key-value.ts';

const KEYS = 10_000;
const VALUE = 'v'.repeat(128);
const PASSWORD = 'benchmark';
const PAIRS = 5;

/** `credential` is undefined while auth is disabled. */
type Load = (credential: string | undefined) => Promise<LoadResult>;

interface AuthSwitch {
  /** Returns the credential of a user without the root role. */
  enable(): Promise<string>;
  disable(): Promise<unknown>;
}

async function send(method: string, url: string, body: object, authorization?: string): Promise<string> {
  const headers = authorization === undefined ? {} : { authorization };
  const response = await fetch(url, { method, headers, body: JSON.stringify(body) });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${url}: ${text}`);
  return text;
}

async function compare(server: RunningServer, auth: AuthSwitch, name: string, load: Load): Promise<Figure[]> {
  const measure = async (credential?: string): Promise<{ perSecond: number; perCpuSecond: number }> => {
    const before = server.cpuSeconds();
    const { errors, firstError, perSecond, requests } = await load(credential);
    if (errors > 0) throw new Error(`${errors} of ${requests} requests failed: ${firstError}`);
    return { perSecond, perCpuSecond: requests / (server.cpuSeconds() - before) };
  };
  const rates: number[] = [];
  const efficiencies: number[] = [];
  await measure();
  for (let pair = 0; pair < PAIRS; pair++) {
    const anonymous = await measure();
    const authenticated = await measure(await auth.enable());
    await auth.disable();
    rates.push((100 * authenticated.perSecond) / anonymous.perSecond);
    efficiencies.push((100 * authenticated.perCpuSecond) / anonymous.perCpuSecond);
  }
  return [
    { name: `${name} throughput`, unit: '% of anonymous', value: median(rates) },
    { name: `${name} per CPU second`, unit: '% of anonymous', value: median(efficiencies) },
  ];
}

export const authV3: Workload = {
  name: 'auth v3',
  what: 'simple token of a user with one range permission, 8 × 32 in flight',
  run: async (server, seconds) => {
    const call = (path: string, body: object, token?: string): Promise<string> =>
      send('POST', `http://127.0.0.1:${server.port}/v3/auth/${path}`, body, token);
    const login = async (name: string): Promise<string> =>
      (JSON.parse(await call('authenticate', { name, password: PASSWORD })) as { token: string }).token;
    await fill(server.port, KEYS);
    for (const name of ['root', 'app']) {
      await call('user/add', { name, password: PASSWORD });
      await call('role/add', { name });
      await call('user/grant', { user: name, role: name });
    }
    await call('role/grant', {
      name: 'app',
      perm: { permType: 'READWRITE', key: btoa('k'), range_end: btoa('l') },
    });
    const auth: AuthSwitch = {
      enable: () => call('enable', {}).then(() => login('app')),
      disable: async () => call('disable', {}, await login('root')),
    };
    const load =
      (path: string, request: (key: Uint8Array) => Uint8Array): Load =>
      (token) =>
        grpcLoad(server.port, path, () => request(keyOf(Math.floor(Math.random() * KEYS))), {
          connections: 8,
          inFlight: 32,
          seconds: seconds / PAIRS,
          // Frozen metadata is indexed by HPACK, as grpc-go indexes its token.
          callOptions: token === undefined ? {} : { metadata: Object.freeze({ token }) },
        });
    const value = Buffer.from(VALUE);
    const get = load(services.KV.Range.path, (key) => RangeRequest.encode(RangeRequest.create({ key })));
    const put = load(services.KV.Put.path, (key) => PutRequest.encode(PutRequest.create({ key, value })));
    return [...(await compare(server, auth, 'get', get)), ...(await compare(server, auth, 'put', put))];
  },
};

export const authV2: Workload = {
  name: 'auth v2',
  what: 'Basic credentials of a user with one path pattern, 64 connections',
  run: async (server, seconds) => {
    const url = `http://127.0.0.1:${server.port}/v2/auth`;
    const basic = (name: string): string => `Basic ${btoa(`${name}:${PASSWORD}`)}`;
    await send('PUT', `${url}/roles/app`, {
      role: 'app',
      permissions: { kv: { read: ['/bench/*'], write: ['/bench/*'] } },
    });
    await send('PUT', `${url}/users/app`, { user: 'app', password: PASSWORD, roles: ['app'] });
    await send('PUT', `${url}/users/root`, { user: 'root', password: PASSWORD });
    const auth: AuthSwitch = {
      enable: () => send('PUT', `${url}/enable`, {}).then(() => basic('app')),
      disable: () => send('DELETE', `${url}/enable`, {}, basic('root')),
    };
    const load =
      (target: string): Load =>
      (credential) => {
        const header = credential === undefined ? '' : `Authorization: ${credential}\r\n`;
        const request = `${target} HTTP/1.1\r\nHost: localhost\r\n${header}\r\n`;
        return httpLoad(server.port, () => request, {
          connections: 64,
          inFlight: 1,
          seconds: seconds / PAIRS,
        });
      };
    return [
      ...(await compare(server, auth, 'PUT', load(`PUT /v2/keys/bench/1?value=${VALUE}`))),
      ...(await compare(server, auth, 'GET', load('GET /v2/keys/bench/1'))),
    ];
  },
};
