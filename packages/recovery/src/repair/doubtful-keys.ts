/** Compares an incomplete result with the other copies, and names the keys about which the operator must decide. */
import { emptyBytes, latin1Key, StringMap } from '@quorate/base';
import {
  type Backend,
  decodeKeyValue,
  isTombstoneKey,
  mainOf,
  type RevisionRange,
  type StoreRemains,
  salvageStore,
} from '@quorate/storage';
import { bytesOf, type Copy, keyIdOf, type RecordVisitor } from './copies.ts';
import { keysText } from './doubts.ts';
import { revisionsFrom } from './scratch-store.ts';

/** @param doubtful the revisions of which the result may lack records */
export function keysInDoubt(
  copy: Copy,
  result: Backend,
  store: StoreRemains,
  doubtful: readonly RevisionRange[],
): string[] {
  if (doubtful.length === 0) return [];
  const keys = liveKeys(copy);
  const mayHaveChanged = doubtful.some(({ last }) => last > copy.wholeUpTo);
  const taken = new StringMap<number>();
  for (const { main, value } of revisionsFrom(result, 1)) {
    const name = keyIdOf(value);
    taken.delete(name);
    const revision = keys.get(name);
    if (revision === undefined || main < revision) continue;
    keys.delete(name);
    if (main === revision && mayHaveChanged) taken.set(name, revision);
  }
  const confirm: RecordVisitor = (bucket, key, value) => {
    if (bucket === 'key' && taken.get(keyIdOf(value)) === mainOf(key)) taken.delete(keyIdOf(value));
  };
  const { foundRecords } = salvageStore(store, store.commits[0], {
    builder: { append: confirm, put: confirm },
  });
  const missing = [...keys].flatMap(([name, revision]) =>
    mayHaveChanged || doubtful.some(({ first, last }) => first <= revision && revision <= last) ? [name] : [],
  );
  const doubts: string[] = [];
  if (missing.length > 0)
    doubts.push(
      `These keys were not taken from ${copy.name}, because they may have been changed or deleted since: ${keysText(missing.sort().map(bytesOf), missing.length)}.`,
    );
  // If the store had no readable revisions, this is nearly every key of the copy, so the list is truncated.
  const listed = foundRecords === 0 ? undefined : taken.size;
  if (taken.size > 0)
    doubts.push(
      `These keys are as in ${copy.name}, but may have been changed or deleted since: ${keysText([...taken.keys()].sort().map(bytesOf), listed)}.`,
    );
  return doubts;
}

/** The revision of each key's last change, unless that deleted it. */
function liveKeys(copy: Copy): Map<string, number> {
  const newest = new StringMap<string>();
  copy.read((bucket, key, value) => {
    const name = bucket === 'key' ? keyIdOf(value) : '';
    if (name !== '' && latin1Key(key) > (newest.get(name) ?? '')) newest.set(name, latin1Key(key));
  });
  const live = new StringMap<number>();
  for (const [name, id] of newest) if (!isTombstoneKey(bytesOf(id))) live.set(name, mainOf(bytesOf(id)));
  return live;
}

/**
 * Restores lost leases from the copies. An attached key proves that its lease existed, so any copy of the lease is valid.
 * @returns a doubt that names the keys whose leases are still missing
 */
export function restoreLeases(result: Backend, copies: readonly Copy[]): string[] {
  const leases = new Set(
    result.range('lease', emptyBytes, undefined, 0).map(({ key }) => Buffer.from(key).readBigInt64BE()),
  );
  const orphans = new StringMap<bigint>();
  for (const { value } of revisionsFrom(result, 1)) {
    const { key, lease } = decodeKeyValue(value);
    if (lease === 0n || leases.has(lease)) orphans.delete(latin1Key(key));
    else orphans.set(latin1Key(key), lease);
  }
  const lost = new Set(orphans.values());
  for (const copy of copies.filter(({ unproven }) => unproven === undefined))
    copy.read((bucket, key, value) => {
      if (bucket === 'lease' && lost.delete(key.readBigInt64BE()))
        result.put(bucket, Buffer.from(key), Buffer.from(value));
    });
  const keys = [...orphans].flatMap(([name, lease]) => (lost.has(lease) ? [bytesOf(name)] : []));
  return keys.length === 0 ? [] : [`These keys have lost their lease: ${keysText(keys)}.`];
}
