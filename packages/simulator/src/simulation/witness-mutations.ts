// Each of these drops one of the witness's rules (server/src/member/witness/DESIGN.md).
import type { Mutation } from './mutations.ts';
import type { Profile } from './profiles.ts';

const WITNESS = 'server/dist/member/witness/witness.js';

const inPair = (profile: Profile): Pick<Mutation, 'profile' | 'provoke'> => ({
  profile,
  provoke: { seeds: 100, settings: { profile, witness: true } },
});

/** Other faults would end a holder's turn before it reads the record again. */
const IN_CALM_PAIR: Pick<Mutation, 'profile' | 'provoke'> = {
  profile: 'elections',
  provoke: {
    seeds: 200,
    settings: { profile: 'elections', witness: true, faultMeanMs: 60_000, moments: [] },
  },
};

export const WITNESS_MUTATIONS: readonly Mutation[] = [
  {
    name: 'witness: the record is written before the peer has acknowledged its registration',
    file: WITNESS,
    find: 'node.log.committed < registration.index',
    replace: 'false',
    ...inPair('membership'),
  },
  {
    name: 'witness: the record of an earlier registration is current',
    file: 'server/dist/member/witness/pair-view.js',
    find: 'record.registration.id === registration.id ? record : undefined',
    replace: 'record',
    ...inPair('membership'),
  },
  {
    name: 'witness: a record stays current while a change of voters is pending',
    file: 'server/dist/member/witness/registrations.js',
    find: 'found = after(found, log.entryAt(index), this.#self);',
    replace: 'found = registrationIn(log.entryAt(index)) ?? found;',
    ...inPair('membership'),
  },
  {
    name: 'witness: a member that reads its own name holds the record',
    file: WITNESS,
    find: 'const isTaken = await this.#write(',
    replace: 'const isTaken = record.holder !== undefined || await this.#write(',
    ...inPair('elections'),
  },
  {
    name: 'witness: the holder counts alone until it has freed the record',
    file: WITNESS,
    find: 'this.#heldId !== undefined && this.#heldId === this.#view.registration?.id',
    replace:
      'this.#heldId === undefined ? this.#takenFrom !== undefined && this.#takenFrom !== this.#view.client.seen?.version && this.#view.current?.holder?.id === node.id : this.#heldId === this.#view.registration?.id',
    ...inPair('replication'),
  },
  {
    name: 'witness: the holder frees the record before its peer has caught up',
    file: WITNESS,
    find: '(hasAll || this.#followsPeer)',
    replace: 'true',
    ...inPair('replication'),
  },
  {
    name: 'witness: a member takes a record that is older than one it has seen',
    file: 'server/dist/member/witness/pair-view.js',
    find: '(floor.index - newest.floor || counter - newest.counter) < 0',
    replace: 'false',
    ...IN_CALM_PAIR,
  },
  {
    name: 'witness: a holder goes on after it has read that its record is retired',
    file: WITNESS,
    find: "!isTakenAway && rivalry !== 'retired'",
    replace: '!isTakenAway',
    ...IN_CALM_PAIR,
  },
  {
    name: 'witness: a pair replaces its retired record',
    file: 'server/dist/member/witness/pair-view.js',
    find: 'if (record.retiredBy !== undefined)',
    replace: 'if (false)',
    profile: 'elections',
    // The members must meet again before the faults end, and the operator deletes the record.
    provoke: { seeds: 200, settings: { ...IN_CALM_PAIR.provoke?.settings, durationMs: 150_000 } },
  },
  {
    name: 'witness: two members serve although neither log reaches the floor',
    file: 'server/dist/member/witness/floor-guard.js',
    find: 'this.#hasReached = floor === undefined || this.#holds(floor);',
    replace: 'this.#hasReached = true;',
    ...inPair('elections'),
  },
  {
    name: 'witness: a member that has only read the record calls the pair protected',
    file: 'server/dist/member/witness/pair-view.js',
    find: 'obstacle !== undefined || client.hasWritten',
    replace: 'true',
    ...inPair('replication'),
  },
];
