// Bugs in code that runs only beyond a threshold. CI's fixed seeds must catch them with the settings that they draw themselves.
import type { Mutation } from './mutations.ts';

export const THRESHOLD_MUTATIONS: readonly Mutation[] = [
  {
    name: 'a stream that is carried over a snapshot cancels the watchers of its successor',
    file: 'server/dist/api/v3/watch/watch-stream.js',
    find: 'watchersOf(this.#watchers.values()), (watcher) => watchHub.cancel(watcher)',
    replace: 'this.#watchers.values(), (state) => watchHub.cancel(state.watcher)',
    profile: 'any',
  },
  {
    name: 'a compaction forgets the rest of a partly removed batch',
    file: 'storage/dist/mvcc/compaction.js',
    find: 'return count;',
    replace: 'if (count > 0) this.droppedAt = mains.length; return count;',
    profile: 'any',
  },
  {
    name: 'a forwarded lease request waits for the commit index instead of the applied index',
    file: 'server/dist/member/requests/assemble.js',
    find: 'appliedIndex: () => loop.appliedIndex,\n        isMidEntry:',
    replace: 'appliedIndex: () => node.log.committed, isMidEntry:',
    profile: 'any',
  },
];
