// Every way for an application to reach a cluster, behind one interface. None of them retries on its own account, except
// that the v2 client polls again, as every v2 client must.
import { execFile } from 'node:child_process';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import { describeError, type EtcdClient } from '@quorate/client';
import { RangeRequest, RangeResponse, services } from '@quorate/proto';
import { sleep } from '../harness/cluster.ts';
import { launch } from '../harness/launch.ts';
import { command } from '../harness/process.ts';
import { channelTo, RawWatch, text } from '../proxy/fixtures.ts';

export const LOCK_TTL_SECONDS = 15;

export interface Observer {
  readonly values: readonly string[];
  /** Why it has ended. */
  readonly error: string | undefined;
}

export interface Contender {
  readonly acquired: boolean;
  /** Why it has lost the lock or stopped waiting. */
  readonly error: string | undefined;
}

export interface FrontEnd {
  readonly name: string;
  readonly api: 'v2' | 'v3';
  /** A read that has no deadline of its own, where the front end allows that. */
  read(key: string): Promise<string | undefined>;
  /** Reports the values of a key from a revision or v2 index on. */
  watch(key: string, from: number): Observer;
  lock?(name: string): Contender;
}

export function library(name: string, client: EtcdClient): FrontEnd {
  return {
    name,
    api: 'v3',
    read: (key) => client.get(key),
    watch: (key, startRevision) =>
      observe(async (values) => {
        for await (const { value } of client.watchKey(key, { startRevision })) values.push(String(value));
      }),
    lock: (lockName) => {
      const claiming = client.lock(lockName, { ttlSeconds: LOCK_TTL_SECONDS });
      const contender = { acquired: false, error: undefined as string | undefined };
      const fail = (error: unknown): void => {
        contender.error = describeError(error);
      };
      claiming.then(({ signal }) => {
        contender.acquired = true;
        signal.addEventListener('abort', () => fail(signal.reason));
      }, fail);
      return contender;
    },
  };
}

export function etcdctl(t: TestContext, endpoints: string): FrontEnd {
  const argsOf = (args: string[]): string[] => [command('etcdctl'), `--endpoints=${endpoints}`, ...args];
  const start = (...args: string[]) => {
    const child = launch(t, process.execPath, argsOf(args));
    let error: string | undefined;
    void child.exited.then(async () => {
      error = `exit ${await child.ended}: ${child.stderr}`;
    });
    return { child, error: () => error };
  };
  return {
    name: 'etcdctl',
    api: 'v3',
    read: async (key) => {
      const { stdout } = await promisify(execFile)(process.execPath, argsOf(['get', key]));
      return stdout.split('\n')[1];
    },
    watch: (key, from) => {
      const { child, error } = start('watch', key, `--rev=${from}`);
      return {
        get values() {
          return [...child.stdout.matchAll(/^PUT\n.*\n(.*)\n/gm)].map(([, value = '']) => value);
        },
        get error() {
          return error();
        },
      };
    },
    lock: (name) => {
      const { child, error } = start('lock', name, `--ttl=${LOCK_TTL_SECONDS}`);
      return {
        get acquired() {
          return child.stdout !== '';
        },
        get error() {
          return error();
        },
      };
    },
  };
}

/** A gRPC client without deadlines, health checks or reconnects, so that only the proxy can keep it working. */
export function bareGrpc(t: TestContext, name: string, port: number): FrontEnd {
  const channel = channelTo(t, port);
  return {
    name,
    api: 'v3',
    read: async (key) => {
      const request = RangeRequest.encode(RangeRequest.from({ key }));
      const [kv] = RangeResponse.decode(await channel.unary(services.KV.Range.path, request)).kvs;
      return kv && text(kv.value);
    },
    watch: (key, startRevision) => {
      const watch = new RawWatch(t, port);
      watch.send({ createRequest: { key, startRevision } });
      return {
        get values() {
          return watch.responses.flatMap(({ events }) => events.map(({ kv }) => text(kv?.value)));
        },
        get error() {
          const canceled = watch.responses.find((response) => response.canceled);
          return canceled ? `canceled, compacted at ${canceled.compactRevision}` : watch.status?.message;
        },
      };
    },
  };
}

interface V2Body {
  readonly node?: { readonly value: string; readonly modifiedIndex: number };
}

export function v2Client(t: TestContext, name: string, url: string): FrontEnd {
  const end = new AbortController();
  t.after(() => end.abort());
  const get = (path: string): Promise<Response> => fetch(`${url}/v2/keys/${path}`, { signal: end.signal });
  return {
    name,
    api: 'v2',
    read: async (key) => ((await (await get(key)).json()) as V2Body).node?.value,
    watch: (key, from) =>
      observe(async (values) => {
        for (let index = from; !end.signal.aborted;) {
          const body = await get(`${key}?wait=true&waitIndex=${index}`)
            .then((response) => (response.status >= 500 ? undefined : (response.json() as Promise<V2Body>)))
            .catch(() => undefined);
          if (body === undefined) await sleep(100);
          else if (body.node === undefined) throw new Error(JSON.stringify(body));
          else {
            values.push(body.node.value);
            index = body.node.modifiedIndex + 1;
          }
        }
      }),
  };
}

function observe(follow: (values: string[]) => Promise<void>): Observer {
  const observer = { values: [] as string[], error: undefined as string | undefined };
  void follow(observer.values)
    .then(() => 'ended', describeError)
    .then((error) => {
      observer.error = error;
    });
  return observer;
}
