import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { type EtcdError, errors } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { type MethodInfo, services } from '@quorate/proto';
import { GrpcRouter, type HttpHandler, type UnaryCall } from '@quorate/wire';
import { tryElsewhere } from '../../api/dispatch/shedding.ts';
import { FakeStream, startRaw } from '../../api/v3/testing/fake-calls.ts';
import { Listeners } from '../../member/listeners.ts';
import { HANDOVER_REFUSAL_MS, MAX_HANDOVER_MS } from '../limits.ts';
import { ClientGate } from './client-gate.ts';

const { KV, Lease, Lock, Watch } = services;
const RETRYING = { 'quorate-retries': 'true' };

/** A member that records its calls, and leaves them open. */
function fakeTarget() {
  const router = new GrpcRouter();
  const calls: UnaryCall[] = [];
  const seen: string[] = [];
  const stopping = new Listeners<[]>();
  for (const { path } of [KV.Put, KV.Range, Lock.Lock])
    router.unary(path, (call, bytes) => {
      calls.push(call);
      seen.push(Buffer.from(bytes).toString());
      call.onCancel = () => seen.push('cancelled');
    });
  for (const { path } of [Watch.Watch, Lease.LeaseKeepAlive])
    router.stream(path, (stream) => {
      seen.push('stream');
      stream.onMessage = (bytes) => seen.push(String(bytes));
    });
  const member = {
    isReplaced: false,
    fitness: { holdsProposals: false },
    onStopping: (listener: () => void) => stopping.add(listener),
    auth: { authenticator: { inherit: () => seen.push('logins') } },
  };
  const halt = (): void => {
    member.isReplaced = true;
    stopping.notify();
  };
  return {
    router,
    calls,
    seen,
    member,
    halt,
    http: () => seen.push('http'),
    departures: {
      inherit: () => seen.push('departures'),
      add: (entry: string) => seen.push(`${entry} leaves`),
    },
  };
}

async function setUp(isReceiving = true) {
  const clock = new FakeClock();
  const ports = { openToClients: mock.fn(), drainClients: async () => {}, close: mock.fn() };
  const gate = new ClientGate({
    platform: { clock, createPorts: () => ports },
    config: {},
    metrics: { bindGrpc() {} },
    snapshots: { isReceiving },
  } as never);
  const old = fakeTarget();
  await gate.open(old as never);
  const failures: string[] = [];
  return {
    gate,
    old,
    ports,
    send<Request, Response>(method: MethodInfo<Request, Response>, name: string, headers = {}) {
      const sent = startRaw(gate.router, method, Buffer.from(name), headers);
      void sent.outcome.then(({ error }) =>
        failures.push(error?.message === tryElsewhere.message ? `${name} elsewhere` : name),
      );
      return sent;
    },
    async failuresAfter(ms: number): Promise<string[]> {
      clock.advance(ms);
      await new Promise(setImmediate);
      return failures.splice(0);
    },
    /** @returns what the next member receives */
    async resume(): Promise<string[]> {
      const next = fakeTarget();
      await gate.open(next as never);
      assert.deepEqual(next.seen.splice(0, 2), ['logins', 'departures']);
      return next.seen;
    },
  };
}

const refuse = (call: UnaryCall | undefined, { code, message }: EtcdError): void => call?.fail(code, message);

test('after a snapshot, calls continue in their order, but a write that may have been proposed is never repeated', async () => {
  const { gate, old, send, failuresAfter, resume } = await setUp();
  send(KV.Put, 'early');
  refuse(old.calls.pop(), tryElsewhere);
  for (const name of ['unproposed', 'proposed']) send(KV.Put, name);
  for (const name of ['read', 'failed read']) send(KV.Range, name);
  send(KV.Range, 'abandoned').cancel();
  assert.equal(old.seen.at(-1), 'cancelled');
  old.halt();
  send(KV.Put, 'new');
  for (const error of [errors.stopped, errors.timeout, errors.stopped, errors.stopped, tryElsewhere])
    refuse(old.calls.pop(), error);
  assert.deepEqual(await failuresAfter(MAX_HANDOVER_MS - 1), ['early elsewhere', 'failed read', 'proposed']);
  assert.deepEqual(await resume(), ['unproposed', 'read', 'new']);
  assert.deepEqual([await failuresAfter(1), gate.isClosed, gate.isHolding], [[], false, false]);
});

test('a write that the old member refuses only after the next one serves goes back to its client, but a read is repeated', async () => {
  const { old, send, failuresAfter, resume } = await setUp();
  send(KV.Put, 'paused', RETRYING);
  send(KV.Range, 'paused read', RETRYING);
  old.halt();
  send(KV.Put, 'later', RETRYING);
  const seen = await resume();
  for (const call of old.calls) refuse(call, tryElsewhere);
  assert.deepEqual([seen, await failuresAfter(0)], [['later', 'paused read'], ['paused elsewhere']]);
});

test('a request is kept for a second attempt only if a snapshot is likely, or it waits in a queue', async () => {
  for (const fitness of [{}, { holdsProposals: true }, { sickness: {} }]) {
    const { old, send, resume } = await setUp(false);
    Object.assign(old.member.fitness, fitness);
    send(KV.Range, 'read');
    send(Lock.Lock, 'lock');
    old.halt();
    send(KV.Put, 'new');
    for (const call of old.calls) refuse(call, errors.stopped);
    assert.deepEqual(await resume(), ['read', 'lock', 'new'].slice(Object.keys(fitness).length > 0 ? 0 : 1));
  }
});

test('a client that retries is soon sent elsewhere unless it has a place in a queue, and nobody waits for ever', async () => {
  const { old, send, failuresAfter, ports } = await setUp();
  const locks = [
    send(Lock.Lock, 'a', RETRYING),
    ...['b', 'c', 'd', 'e'].map((name) => send(Lock.Lock, name)),
  ];
  for (const [at, entry] of old.seen.splice(0).entries()) old.calls[at]!.state = { entry };
  refuse(old.calls.pop(), tryElsewhere);
  refuse(old.calls.pop(), errors.timeout);
  for (const lock of locks.slice(2, 4)) lock.cancel();
  old.halt();
  for (const call of old.calls) refuse(call, errors.stopped);
  send(KV.Put, 'retrying', RETRYING);
  send(KV.Put, 'plain');
  assert.deepEqual(await failuresAfter(HANDOVER_REFUSAL_MS), ['e elsewhere', 'd', 'retrying elsewhere']);
  assert.deepEqual(await failuresAfter(MAX_HANDOVER_MS), ['a elsewhere', 'b', 'plain']);
  assert.deepEqual(old.seen, ['d leaves', 'cancelled', 'c leaves', 'cancelled', 'a leaves', 'b leaves']);
  assert.equal(ports.close.mock.callCount(), 1);
});

test('streams pause until the next member takes them, except for keep-alives that can move', async () => {
  const { gate, old, failuresAfter, resume } = await setUp();
  const open = new FakeStream(gate.router, Watch.Watch, RETRYING);
  old.halt();
  const [moving, staying] = [RETRYING, {}].map(
    (headers) => new FakeStream(gate.router, Lease.LeaseKeepAlive, headers),
  );
  gate.carry(open, Buffer.from('request'));
  await failuresAfter(HANDOVER_REFUSAL_MS);
  assert.deepEqual(
    [old.seen, open.paused, open.onMessage, moving?.status?.message],
    [['stream'], true, undefined, tryElsewhere.message],
  );
  assert.deepEqual(
    [await resume(), open.paused, staying?.paused],
    [['stream', 'request', 'stream'], false, false],
  );
  await gate.close(0);
  gate.carry(open, undefined);
  assert.equal(open.status?.message, errors.stopped.message);
});

test('an HTTP request waits for the next member too, but a probe does not', async () => {
  const { old, ports, resume } = await setUp();
  const http = ports.openToClients.mock.calls[0]!.arguments[0] as HttpHandler;
  const get = (url: string) => {
    const response = { on() {}, setHeader() {}, writeHead: () => response, end: mock.fn() };
    http({ method: 'GET', url, headers: {}, resume() {} } as never, response as never);
    return response.end.mock.callCount();
  };
  old.halt();
  assert.deepEqual([get('/v2/keys'), get('/livez'), old.seen, await resume()], [0, 1, [], ['http']]);
});
