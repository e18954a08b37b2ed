// Bugs in the meaning of a request. All members make the same mistake, so only the model can notice.
import type { Mutation } from './mutations.ts';

export const API_MUTATIONS: readonly Mutation[] = [
  {
    name: 'API: a MOD compare reads the create revision',
    file: 'server/dist/state/apply/compares.js',
    find: 'return kv.modRevision -',
    replace: 'return kv.createRevision -',
    profile: 'store',
  },
  {
    name: 'API: a CREATE compare reads the mod revision',
    file: 'server/dist/state/apply/compares.js',
    find: 'return kv.createRevision -',
    replace: 'return kv.modRevision -',
    profile: 'store',
  },
  {
    name: 'API: a range compare reads only its first key',
    file: 'server/dist/state/apply/compares.js',
    find: 'compare.rangeEnd, revision, 0, keysOnly)',
    replace: 'compare.rangeEnd, revision, 1, keysOnly)',
    profile: 'store',
  },
  {
    name: 'API: ignore_lease detaches the lease',
    file: 'server/dist/state/apply/txn.js',
    find: 'put.ignoreLease ? (kv?.lease ?? 0n) : put.lease',
    replace: 'put.lease',
    profile: 'store',
  },
  {
    name: 'API: a watch ignores the filter NODELETE',
    file: 'server/dist/api/v3/watch/watch-stream.js',
    find: 'request.filters.includes(FilterType.NODELETE)',
    replace: 'false',
    profile: 'store',
  },
  {
    name: 'API: a permission for the first key covers a whole range',
    file: 'server/dist/state/auth/key-ranges.js',
    find: '!isInfinite(rangeEnd) && this.#bounds.isAtOrAfter(next, rangeEnd)',
    replace: 'true',
    profile: 'auth',
  },
  {
    name: 'API: prevIndex is compared with the created index',
    file: 'v2store/dist/lookup.js',
    find: 'prevIndex !== node.modifiedIndex',
    replace: 'prevIndex !== node.createdIndex',
    profile: 'v2',
  },
];
