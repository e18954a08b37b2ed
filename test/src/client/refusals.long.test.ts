// Recipes on real servers whose watches are refused. packages/client/src/refusals.test.ts has every recipe and refusal.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClientOptions } from '@quorate/client';
import { services, WatchRequest, WatchResponse } from '@quorate/proto';
import { type ClientStream, connectGrpc } from '@quorate/wire';
import { enableAuth, onEveryServer, QUICK_MEMBER, ROOT, take, until } from './servers.ts';

const NO_MEMORY = 'etcdserver: not enough memory for another watch';

/** Makes the server refuse or cancel the watches of a client's first connection, and replaces its reason. */
class Refuser {
  isRefusing = false;
  readonly #cancellations: (() => void)[] = [];
  #channels = 0;

  readonly dial: ClientOptions['dial'] = (target, options) => {
    const channel = connectGrpc(target, options);
    if (this.#channels++ > 0) return channel;
    const open = channel.stream.bind(channel);
    channel.stream = (path, settings) => {
      const stream = open(path, settings);
      if (path === services.Watch.Watch.path) this.#intercept(stream);
      return stream;
    };
    return channel;
  };

  cancelRunning(): void {
    for (const cancel of this.#cancellations.splice(0)) cancel();
  }

  #intercept(stream: ClientStream): void {
    const sendBytes = stream.send.bind(stream);
    const send: (request: Parameters<typeof WatchRequest.from>[0]) => boolean = (request) =>
      sendBytes(WatchRequest.encode(WatchRequest.from(request)));
    stream.send = (bytes) =>
      this.isRefusing && WatchRequest.decode(bytes as Uint8Array).createRequest !== undefined
        ? send({ createRequest: { key: 'b', rangeEnd: 'a' } })
        : sendBytes(bytes);
    let listener: ClientStream['onMessage'];
    const onMessage = (bytes: Uint8Array): void => {
      const response = WatchResponse.decode(bytes);
      const { watchId, created, canceled } = response;
      if (created && !canceled) this.#cancellations.push(() => send({ cancelRequest: { watchId } }));
      listener?.(canceled ? WatchResponse.encode({ ...response, cancelReason: NO_MEMORY }) : bytes);
    };
    Object.defineProperty(stream, 'onMessage', {
      get: () => onMessage,
      set(value) {
        listener = value;
      },
    });
  }
}

onEveryServer(QUICK_MEMBER, ({ connect }) => {
  for (const when of ['at their creation', 'while they run']) {
    test(`recipes outlast a refusal of their watches ${when}`, async (t) => {
      const refuser = new Refuser();
      const other = connect(t).namespace(when);
      const etcd = connect(t, { dial: refuser.dial }).namespace(when);
      const holders = await Promise.all(
        ['lock', 'lead', 'schedule/leader', 'permit', 'permit'].map((name) =>
          other.semaphore(name, 2).acquire(),
        ),
      );
      const [worked, reported] = [new Set<string>(), new Set<string>()];
      const work = (name: string) => () => worked.add(name);
      const options = (name: string) => ({
        onError: (error: unknown) => String(error).includes(NO_MEMORY) && reported.add(name),
      });
      refuser.isRefusing = when === 'at their creation';
      const waits = [
        etcd.withLock('lock', work('lock')),
        etcd.semaphore('permit', 2).withPermit(work('permit')),
      ];
      etcd.lead('lead', '', work('lead'), options('lead'));
      etcd.schedule('schedule', '* * * * * *', work('schedule'), options('schedule'));
      etcd.queue('queue').consume(work('consume'), options('consume'));
      etcd.keepRegistered('registered', '', options('keepRegistered'));
      const leaders = take(etcd.watchLeader('lead', options('watchLeader')), 2);
      const map = await etcd.liveMap('map/', options('liveMap'));
      const [kept, deleted] = await Promise.all([etcd.lock('kept'), etcd.register('deleted', '')]);

      refuser.isRefusing = true;
      await assert.rejects(etcd.watchKey('plain').ready, { name: 'NotAppliedError', message: NO_MEMORY });
      refuser.cancelRunning();
      await until('every task has reported', () => reported.size === 6);
      await other.delete('deleted');
      await deleted.ended;
      assert.match(String(deleted.signal.reason), /the key was deleted/);
      assert.deepEqual([kept.held, map.stale, worked.size], [true, true, 0]);

      await Promise.all([
        ...holders.map((each) => each.release()),
        other.queue('queue').push(''),
        other.put('map/a', ''),
      ]);
      refuser.isRefusing = false;
      await Promise.all([...waits, leaders, map.waitFor(() => map.has('map/a'))]);
      await until('every task works', () => worked.size === 5);
      assert.deepEqual([kept.held, map.stale], [true, false]);
    });
  }

  test('a refused watch logs in at another endpoint, and a plain watch stays where it runs', async (t) => {
    await enableAuth(connect(t));
    const refuser = new Refuser();
    const etcd = connect(t, { ...ROOT, dial: refuser.dial });
    const onStale = t.mock.fn();
    const plain = etcd.watchKey('moved/a', { onStale });
    await plain.ready;
    etcd.setEndpoints(etcd.endpoints.flatMap((url) => [url, new URL(url).host]));
    refuser.isRefusing = true;
    const map = await etcd.liveMap('moved/');
    await etcd.put('moved/a', '');
    await Promise.all([map.waitFor(() => map.has('moved/a')), take(plain, 1)]);
    assert.deepEqual([map.stale, onStale.mock.callCount()], [false, 0]);
  });
});
