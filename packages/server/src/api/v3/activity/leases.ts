// Counts leases by the user and address that they were granted to.

import { keyFromLatin1 } from '@quorate/base';
import type { TopResponse } from '@quorate/proto';
import type { OwnedLease } from '../../../contracts/member-api.ts';
import { hostOf, shortName, userOf } from '../../../member/admission/caller-names.ts';
import { HeavyHitters, otherRow } from '../../dispatch/activity/heavy-hitters.ts';
import { maxReportedRows, maxWorkingRows } from '../../dispatch/activity/limits.ts';
import type { Origin } from '../../dispatch/activity/recorder.ts';
import { activityStepItems } from '../limits.ts';

/** The owner of a connection's last lease, so that its leases share one string. */
const lastOwners = new WeakMap<object, { readonly user: string; readonly owner: string }>();

/** An address, a space and a user name. */
export function leaseOwnerOf(caller: Origin['caller']): string {
  const user = userOf(caller);
  const last = lastOwners.get(caller.peer);
  if (last?.user === user) return last.owner;
  const owner = `${hostOf(caller.peer)} ${shortName(user)}`;
  lastOwners.set(caller.peer, { user, owner });
  return owner;
}

export function* reportLeases(all: Iterable<OwnedLease>): Generator<void, Partial<TopResponse>> {
  const owners = new HeavyHitters(maxWorkingRows);
  let leaseCount = 0;
  for (const { owner, keyCount } of all) {
    if (owner !== undefined) owners.add(owner, [1, keyCount]);
    if (++leaseCount % activityStepItems === 0) yield;
  }
  owners.shrinkTo(maxReportedRows);
  const leases = Array.from(owners.rows, ([owner, [count = 0, keys = 0]]) => {
    const space = owner.indexOf(' ');
    const user = keyFromLatin1(owner.slice(space + 1));
    return { user, client: owner.slice(0, space), other: owner === otherRow, leases: count, keys };
  });
  return { leases, leaseCount };
}
