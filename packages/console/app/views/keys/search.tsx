// The keys whose names contain a text. The search pauses when it has filled a page, and the user can stop it.

import { type Bytes, escapeBytes, plural } from '@quorate/admin';
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Child } from '../../../src/model/listing.ts';
import { matcherOf, type SearchProgress, searchKeys } from '../../../src/model/search.ts';
import { isKind } from '../../api/http.ts';
import type { KeyStore } from '../../api/key-store.ts';
import { actions, useLoad } from '../../hooks.ts';
import { PAGE_ROWS, SEARCH_BATCH_KEYS } from '../../limits.ts';
import { link } from '../../state.ts';
import { Button } from '../../ui/controls.tsx';
import { Icon } from '../../ui/icon.tsx';
import { Empty } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { moveFocus } from './tree.tsx';

interface SearchProps {
  readonly store: KeyStore;
  readonly text: Bytes;
  readonly selected: Child;
}

interface Search {
  readonly steps: AsyncIterator<SearchProgress, void>;
  readonly controller: AbortController;
  /** The user's actions before it started. */
  readonly actions: number;
  /** Matches that have been deleted or renamed since they were found. */
  readonly gone: Set<Bytes>;
  progress: SearchProgress;
}

const START: SearchProgress = { matches: [], scanned: 0, end: undefined };

function startSearch({ store, text }: SearchProps): Search {
  const controller = new AbortController();
  const source = {
    names: (prefix: Bytes) => store.names(prefix, controller.signal),
    isForbidden: (error: unknown) => isKind(error, 'forbidden') || isKind(error, 'v2-forbidden'),
  };
  return {
    steps: searchKeys(source, text),
    controller,
    actions: actions.value,
    gone: new Set(),
    progress: START,
  };
}

const isLong = ({ scanned }: SearchProgress): boolean => scanned >= SEARCH_BATCH_KEYS;

const resultOf = ({ progress, gone }: Search): SearchProgress => ({
  ...progress,
  matches: progress.matches.filter((key) => !gone.has(key)),
});

async function dropMissing(
  search: Search,
  store: KeyStore,
  limit: number,
  signal: AbortSignal,
): Promise<void> {
  const shown = resultOf(search).matches.slice(0, limit);
  const existing = new Set(await store.existing(shown, signal));
  for (const key of shown) if (!existing.has(key)) search.gone.add(key);
  if (existing.size < shown.length) await dropMissing(search, store, limit, signal);
}

function Match({ store, text, selected, path }: SearchProps & { readonly path: Bytes }): VNode {
  const [start, end] = matcherOf(text)(path) ?? [0, 0];
  return (
    <a
      role="treeitem"
      href={link('keys', store.api, { key: path })}
      aria-selected={!selected.isFolder && selected.path === path}
    >
      <Icon name="key" />
      <span>
        {escapeBytes(path.slice(0, start))}
        <mark>{escapeBytes(path.slice(start, end))}</mark>
        {escapeBytes(path.slice(end))}
      </span>
    </a>
  );
}

export function SearchResults(props: SearchProps): VNode {
  const [limit, setLimit] = useState(PAGE_ROWS);
  const [isStopped, setStopped] = useState(false);
  const [partial, setPartial] = useState(START);
  const current = useRef<Search | undefined>(undefined);
  useEffect(() => () => current.current?.controller.abort(), []);
  const loaded = useLoad(
    async (signal) => {
      // A short search is repeated to follow every change. A long one continues where it paused, except after the user's own action.
      const last = current.current;
      const continues = last && (isStopped || (isLong(last.progress) && last.actions === actions.value));
      const search = continues ? last : startSearch(props);
      current.current = search;
      if (continues) await dropMissing(search, props.store, limit, signal);
      while (
        !isStopped &&
        !signal.aborted &&
        !search.progress.end &&
        search.progress.matches.length - search.gone.size <= limit
      ) {
        const { value } = await search.steps.next().catch((error: unknown) => {
          if (current.current === search) current.current = undefined;
          throw error;
        });
        if (value === undefined) break;
        search.progress = value;
        if (isLong(value)) setPartial(resultOf(search));
      }
      if (!signal.aborted) setPartial(resultOf(search));
      return true;
    },
    [limit, isStopped],
    'changes',
  );
  const { matches, scanned, end } = partial;
  const hasMore = matches.length > limit;
  return (
    <div class="tree matches">
      <Show of={{ ...loaded, data: loaded.error && matches.length === 0 ? undefined : true }}>
        {() => (
          <>
            {!end && !hasMore && (
              <div class="row search-state" role="status">
                <span class="grow muted">
                  {isStopped ? 'Stopped after' : 'Searching…'} {plural(scanned, 'key')}
                </span>
                <Button onClick={() => setStopped(!isStopped)}>{isStopped ? 'Continue' : 'Stop'}</Button>
              </div>
            )}
            <div role="tree" aria-label="Keys" onKeyDown={moveFocus}>
              {matches.slice(0, limit).map((path) => (
                <Match key={path} {...props} path={path} />
              ))}
              {hasMore && (
                <button type="button" role="treeitem" onClick={() => setLimit(limit + PAGE_ROWS)}>
                  Show more
                </button>
              )}
            </div>
            {isLong(partial) && (end || hasMore) && (
              <div class="row search-state">
                <span class="grow muted">Keys that others have added since are not listed.</span>
                <Button onClick={() => actions.set(actions.value + 1)}>Search again</Button>
              </div>
            )}
            {end === 'prefix-only' && (
              <p class="search-state muted">Your roles allow a search by prefix only.</p>
            )}
            {end === 'complete' && matches.length === 0 && (
              <Empty icon="search" title="No matches">
                No key contains this text in its name.
              </Empty>
            )}
          </>
        )}
      </Show>
    </div>
  );
}
