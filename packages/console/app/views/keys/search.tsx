// The keys whose names contain a text. The search pauses when it has filled a page, and the user can stop it.

import { type Bytes, escapeBytes, plural } from '@quorate/admin';
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { Child } from '../../../src/model/listing.ts';
import { indexOfMatch, type SearchProgress, searchKeys } from '../../../src/model/search.ts';
import { isKind } from '../../api/http.ts';
import type { KeyStore } from '../../api/key-store.ts';
import { useLoad } from '../../hooks.ts';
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
  progress: SearchProgress;
}

const START: SearchProgress = { matches: [], scanned: 0, end: undefined };

function startSearch({ store, text }: SearchProps): Search {
  const controller = new AbortController();
  const source = {
    names: (prefix: Bytes) => store.names(prefix, controller.signal),
    isForbidden: (error: unknown) => isKind(error, 'forbidden') || isKind(error, 'v2-forbidden'),
  };
  return { steps: searchKeys(source, text), controller, progress: START };
}

function Match({ store, text, selected, path }: SearchProps & { readonly path: Bytes }): VNode {
  const at = indexOfMatch(path, text);
  return (
    <a
      role="treeitem"
      href={link('keys', store.api, { key: path })}
      aria-selected={!selected.isFolder && selected.path === path}
    >
      <Icon name="key" />
      <span>
        {escapeBytes(path.slice(0, at))}
        <mark>{escapeBytes(path.slice(at, at + text.length))}</mark>
        {escapeBytes(path.slice(at + text.length))}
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
      // Only a short search is repeated to follow changes. A long one continues where it paused.
      const isLong = (current.current?.progress.scanned ?? 0) >= SEARCH_BATCH_KEYS;
      if (current.current === undefined || (!isLong && !isStopped)) current.current = startSearch(props);
      const search = current.current;
      while (
        !isStopped &&
        !signal.aborted &&
        !search.progress.end &&
        search.progress.matches.length <= limit
      ) {
        const { value } = await search.steps.next().catch((error: unknown) => {
          if (current.current === search) current.current = undefined;
          throw error;
        });
        if (value === undefined) break;
        search.progress = value;
        if (value.scanned >= SEARCH_BATCH_KEYS) setPartial(value);
      }
      if (!signal.aborted) setPartial(search.progress);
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
