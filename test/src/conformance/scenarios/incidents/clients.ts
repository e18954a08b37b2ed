// The rows of the comparison: each client library, with the endpoints that it is given and what it holds during an incident.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildGo } from '../../../../../bench/dist/programs.js';
import { projectRoot } from '../../../harness/process.ts';
import { tool } from '../../../harness/tools.ts';
import { API_URL, startApiServerOn } from '../control-plane.ts';
import { start, whenOk } from '../scenario.ts';
import { apiServerDriver, type Driver, programDriver, quorateDriver } from './driver.ts';

/** Installed by `.ci/run jetcd`. */
export const JETCD = tool('jetcd');
export const BALANCER_URL = 'http://127.0.0.1:2379';
const PEERS = join(projectRoot, 'test/peers');

export const buildGoDriver = (): string => buildGo('test/peers/go/driver', 'driver') as string;
const python = (api: string): Driver =>
  programDriver(api, ['/usr/bin/python3', join(PEERS, 'python/driver.py'), api]);

export const DRIVERS = {
  go: () => programDriver('go', [buildGoDriver()]),
  jetcd: () =>
    programDriver('jetcd', [
      'java',
      '-XX:TieredStopAtLevel=1',
      '-XX:+UseSerialGC',
      '-cp',
      `${JETCD}/*`,
      join(PEERS, 'java/Driver.java'),
    ]),
  etcd3: () => programDriver('etcd3', [process.execPath, join(PEERS, 'node/driver.mjs')]),
  grpc: () => python('grpc'),
  gateway: () => python('gateway'),
  quorate: quorateDriver,
  async kubernetes(urls) {
    await startApiServerOn(urls);
    await whenOk(`${API_URL}/api/v1/namespaces/default`);
    return apiServerDriver;
  },
} satisfies Record<string, (urls: readonly string[]) => Driver | Promise<Driver>>;

export type Library = keyof typeof DRIVERS;
export type Holding = 'quiet watch' | 'busy watch' | 'lease' | 'lock';

export interface Row {
  readonly name: string;
  readonly library: Library;
  /** `one` is the member that the incident hits. It is also the first of `all`. */
  readonly endpoints: 'all' | 'one' | 'balancer';
  readonly holds: readonly Holding[];
  readonly copies?: number;
  /** The share of its requests that may fail on Quorate while one member is sick for long. */
  readonly maxFailed?: number;
}

const STREAMS: Holding[] = ['quiet watch', 'busy watch', 'lease'];
const ALL: Holding[] = [...STREAMS, 'lock'];

export const ROWS: readonly Row[] = [
  { name: 'Go, all endpoints', library: 'go', endpoints: 'all', holds: ALL, copies: 3, maxFailed: 0.05 },
  { name: 'Go, one endpoint', library: 'go', endpoints: 'one', holds: ALL },
  {
    name: 'Go, behind HAProxy',
    library: 'go',
    endpoints: 'balancer',
    holds: ALL,
    copies: 3,
    maxFailed: 0.05,
  },
  { name: 'kube-apiserver', library: 'kubernetes', endpoints: 'all', holds: [] },
  // Its lock is one call, which a restart fails if it hits that call's member. Only one endpoint makes that comparable.
  { name: 'jetcd', library: 'jetcd', endpoints: 'all', holds: STREAMS, copies: 3, maxFailed: 0.1 },
  { name: 'jetcd, one endpoint', library: 'jetcd', endpoints: 'one', holds: ALL },
  { name: 'npm etcd3', library: 'etcd3', endpoints: 'all', holds: STREAMS, copies: 3, maxFailed: 0.1 },
  { name: 'npm etcd3, one endpoint', library: 'etcd3', endpoints: 'one', holds: STREAMS },
  { name: 'Python over gRPC', library: 'grpc', endpoints: 'one', holds: STREAMS },
  { name: 'Python over the gateway', library: 'gateway', endpoints: 'one', holds: STREAMS },
  { name: "Quorate's client", library: 'quorate', endpoints: 'all', holds: ALL },
];

/** Runs HAProxy with the configuration in the guide, at local addresses. */
export function startBalancer(ports: readonly number[]): void {
  const guide = readFileSync(join(projectRoot, 'docs/AVAILABILITY.md'), 'utf8');
  const config = /```haproxy\n(.*?)```/s.exec(guide)?.[1];
  assert.ok(config, 'the guide has a configuration for HAProxy');
  writeFileSync(
    'haproxy.cfg',
    config.replace(/^(.*)10\.0\.0\.(\d):2379(.*)$/gm, (_, before, number, after) =>
      number > ports.length ? '' : `${before}127.0.0.1:${ports[number - 1]}${after}`,
    ),
  );
  start('haproxy', ['haproxy', '-db', '-f', 'haproxy.cfg']);
}
