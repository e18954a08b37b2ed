// The only client of an empty member. It sends one drawn v2 request at a time, and compares each response and event with the model's.
import assert from 'node:assert/strict';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { eventually } from '@quorate/base/testing';
import { V2Request } from '@quorate/proto';
import {
  Draw,
  difference,
  drawV2,
  EMPTY_STATE,
  execute,
  isExpirationOf,
  parseV2Body,
  type Scope,
  show,
  toHttp,
  type V2Call,
  v2Events,
} from '@quorate/simulator';
import { awaitArrival, TIMEOUT_MS } from './arrivals.ts';

/** No drawn key expires during a test. */
const SCOPE: Scope = { isShared: false, ttls: [1000, 50_000], maxValueBytes: 2000 };
const ROUND_REQUESTS = 50;

export interface V2Target {
  readonly port: number;
  /** Go etcd tells a stream twice that its own path was deleted. */
  readonly repeatsEvents?: true;
}

export async function compareV2(target: V2Target, seed: number, requests: number): Promise<void> {
  const session = new V2Session(target);
  const draw = new Draw(seed, 'v2');
  await session.start();
  for (let sent = 1; sent <= requests; sent++) {
    await session.call(drawV2(draw, session.state, SCOPE));
    if (sent % ROUND_REQUESTS === 0) await session.finishWatches();
  }
  const path = '/expiring';
  await session.call(V2Request.create({ method: 'PUT', path: `${path}/key`, val: 'value' }));
  await session.call(V2Request.create({ method: 'GET', path: `${path}/key`, wait: true }));
  await session.call({ ...V2Request.create({ method: 'PUT', path, dir: true, prevExist: true }), ttl: 1 });
  session.expire(Date.now() + 2000);
  await session.finishWatches();
  await session.call(V2Request.create({ method: 'GET', recursive: true, sorted: true }));
}

const indexOf = (response: IncomingMessage): number => Number(response.headers['x-etcd-index']);

class V2Session {
  state = EMPTY_STATE;
  readonly #target: V2Target;
  readonly #startedMs = Date.now();
  readonly #watches: (() => Promise<void>)[] = [];

  constructor(target: V2Target) {
    this.#target = target;
  }

  /** The member has used some indexes for itself. The last of them is for the cluster version. */
  async start(): Promise<void> {
    await eventually('the cluster version', TIMEOUT_MS, async () => {
      const response = await fetch(`http://127.0.0.1:${this.#target.port}/version`);
      return /"etcdcluster":"3\.[1-9]/.test(await response.text()) || undefined;
    });
    const response = await this.#send(V2Request.create({ method: 'GET', quorum: true }));
    this.state = { ...this.state, v2: { ...this.state.v2, index: indexOf(response.resume()) } };
  }

  async call(request: V2Call): Promise<void> {
    const fromMs = Date.now();
    const response = await this.#send(request);
    if (request.wait) return this.#follow(request, response);
    const times = { fromMs, toMs: Date.now() };
    const body = parseV2Body(await text(response), times);
    const actual = { status: response.statusCode, index: indexOf(response), body };
    const { expiration = 0n } = (body['node'] ?? {}) as Partial<V2Call>;
    const step = execute(this.state, { method: 'v2', request: { ...request, expiration }, user: '' });
    const isOnTime = step.state === this.state || isExpirationOf(request, expiration, times);
    const problem = isOnTime ? difference(step.response, actual) : ' has the wrong expiration';
    if (problem) assert.fail(`response${problem}\nrequest: ${show(request)}\nresponse: ${show(actual)}`);
    this.state = step.state;
  }

  /** Moves the model's time forward. */
  expire(wallMs: number): void {
    const request = { method: 'SYNC', time: BigInt(wallMs) * 1_000_000n };
    this.state = execute(this.state, { method: 'v2', request, user: '' }).state;
  }

  async finishWatches(): Promise<void> {
    for (const finish of this.#watches.splice(0)) await finish();
  }

  #follow(request: V2Call, response: IncomingMessage): void {
    assert.deepEqual([response.statusCode, indexOf(response)], [200, this.state.v2.index], show(request));
    let received = '';
    response.setEncoding('utf8').on('data', (chunk) => {
      received += chunk;
    });
    const lines = (): string[] =>
      received
        .split('\n')
        .slice(0, -1)
        .filter((line, at, all) => !this.#target.repeatsEvents || line !== all[at - 1]);
    this.#watches.push(async () => {
      const expected = v2Events(this.state.v2, request, indexOf(response));
      await awaitArrival(
        () => lines().length < expected.length && `one of ${show(expected)} for ${show(request)}`,
      );
      const events = lines().map((line) => parseV2Body(line, { fromMs: this.#startedMs, toMs: Date.now() }));
      const problem = difference(expected, events);
      if (problem) assert.fail(`events${problem}\nwatch at index ${indexOf(response)}: ${show(request)}`);
      response.destroy();
    });
  }

  #send(request: V2Call): Promise<IncomingMessage> {
    const { method, url, headers, body } = toHttp(request);
    return new Promise((resolve, reject) => {
      httpRequest(
        `http://127.0.0.1:${this.#target.port}${url}`,
        { method, headers, timeout: TIMEOUT_MS },
        resolve,
      )
        .on('timeout', () => reject(new Error(`no response to ${show(request)}`)))
        .on('error', reject)
        .end(body);
    });
  }
}
