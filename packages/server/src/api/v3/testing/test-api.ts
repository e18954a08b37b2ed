// The v3 API of an in-memory member, with auth, on a clock that the test moves.
import type { TestContext } from 'node:test';
import { seededRandom } from '@quorate/base';
import { GrpcRouter, type ServerStream } from '@quorate/wire';
import { TestClock } from '../../../member/testing/test-clock.ts';
import { TestAuth } from '../../../state/auth/testing/test-auth.ts';
import type { CarryStream } from '../long-running-calls.ts';
import type { V3Observer, V3Options } from '../options.ts';
import { registerV3, type V3Member } from '../register.ts';
import { createMemoryMember } from './memory-member.ts';

export async function startApi(
  t: TestContext,
  options: Partial<V3Options> = {},
  overrides: Partial<V3Member> = {},
) {
  const { api: member, state, stop } = await createMemoryMember();
  t.after(stop);
  const [clock, auth] = [new TestClock(), new TestAuth()];
  Object.assign(member, { auth: auth.access }, overrides);
  const counts = { watchers: 0, streams: 0, events: 0 };
  const promotions: (string | undefined)[] = [];
  const observer: V3Observer = {
    watchers: (change) => (counts.watchers += change),
    watchStreams: (change) => (counts.streams += change),
    watchEvents: (count) => (counts.events += count),
    learnerPromoted: (failure) => promotions.push(failure),
    streamFailure() {},
    clientRequests() {},
  };
  let carry: CarryStream | undefined;
  const serve = (router: GrpcRouter) =>
    registerV3(router, member, {
      clock,
      random: seededRandom(1),
      clientCertAuth: true,
      observer,
      carrier: () => carry,
      ...options,
    });
  const router = new GrpcRouter();
  const server = serve(router);
  const settle = (): Promise<void> => clock.turns(10);
  return {
    member,
    state,
    clock,
    auth,
    counts,
    promotions,
    router,
    server,
    settle,
    /** Writes the keys in one revision. */
    async put(keys: Iterable<string>, value = ''): Promise<void> {
      const write = member.kv.beginWrite();
      for (const key of keys) write.put(Buffer.from(key), Buffer.from(value), 0n, false);
      write.end();
      await settle();
    },
    /** Passes the open streams to a new API, as the installation of a snapshot does. */
    async replace(meanwhile?: () => unknown): Promise<void> {
      const carried = new Map<ServerStream, Uint8Array | undefined>();
      carry = (stream, request) => carried.set(stream, request);
      server.close();
      await meanwhile?.();
      const next = new GrpcRouter();
      serve(next);
      for (const [stream, request] of carried) {
        next.find(stream.path)?.stream?.(stream);
        if (request === undefined) continue;
        stream.onMessage?.(request);
        stream.onHalfClose?.();
      }
      await settle();
    },
  };
}
