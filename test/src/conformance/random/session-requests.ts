// Runs a lock or an election from start to finish. Each lease has its own, so that no call has to wait.
import { LeaderKey, services } from '@quorate/proto';
import type { Draw } from '@quorate/simulator';
import { bytes, type Call, call } from './call.ts';

const { Election, Lock } = services;

/** Yields calls. Each yield returns the revision of the response, or 0 if the call failed. */
export type Session = Generator<Call, void, number>;

export function session(draw: Draw, lease: bigint): Session {
  const name = `s${lease}`;
  const key = bytes(`${name}/${lease.toString(16)}`);
  return draw.chance(0.5) ? lock(draw, name, key, lease) : election(draw, name, key, lease);
}

function* lock(draw: Draw, name: string, key: Uint8Array, lease: bigint): Session {
  const revision = yield call(Lock.Lock, { name: bytes(name), lease });
  if (revision === 0) return;
  yield call(Lock.Unlock, { key });
  if (draw.chance(0.2)) yield call(Lock.Unlock, { key });
}

function* election(draw: Draw, name: string, key: Uint8Array, lease: bigint): Session {
  const rev = yield call(Election.Campaign, { name: bytes(name), lease, value: bytes('first') });
  yield call(Election.Leader, { name: bytes(name) });
  if (rev === 0) return;
  // Occasionally acts as a candidate that has not been elected.
  const isElected = draw.chance(0.8);
  const leader = LeaderKey.create({ name: bytes(name), key, rev: isElected ? rev : rev - 1, lease });
  if (draw.chance(0.7)) yield call(Election.Proclaim, { leader, value: bytes('next') });
  yield call(Election.Leader, { name: bytes(name) });
  yield call(Election.Resign, { leader });
  if (!isElected) yield call(Election.Resign, { leader: { ...leader, rev } });
  yield call(Election.Leader, { name: bytes(name) });
}
