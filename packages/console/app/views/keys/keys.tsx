// The key browser: a tree beside the selected key or prefix.

import { unescapeBytes } from '@quorate/admin';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { type Child, parentOf, SEPARATORS } from '../../../src/model/listing.ts';
import { endpoint, sleep } from '../../api/http.ts';
import type { KeyStore } from '../../api/key-store.ts';
import { session } from '../../api/session.ts';
import { v2Store } from '../../api/v2-store.ts';
import { v3Store } from '../../api/v3-store.ts';
import { changes, useTask } from '../../hooks.ts';
import { MIN_REST_MS, POLL_INTERVAL_MS } from '../../limits.ts';
import { chooseSeparator, isVisible, type Route, separatorOf, useShared } from '../../state.ts';
import { Live } from '../../ui/cluster-state.tsx';
import { ApiChoice, Button, Picker, Search } from '../../ui/controls.tsx';
import { Page } from '../../ui/layout.tsx';
import { askToImport } from './key-files.tsx';
import { KeyPanel } from './key-panel.tsx';
import { askForKey } from './new-key.tsx';
import { PrefixPanel } from './prefix-panel.tsx';
import { SearchResults } from './search.tsx';
import { Splitter } from './splitter.tsx';
import { Tree } from './tree.tsx';

/**
 * Signals `changes`. The watch closes at its first event and reopens after a rest, so a busy cluster does not stream
 * its writes to the browser. Reloading once it is open again covers the gap. Without a watch the views poll.
 */
function useLiveUpdates(store: KeyStore): boolean {
  const [isLive, setLive] = useState(false);
  const visible = useShared(isVisible);
  useTask(
    async (signal) => {
      const update = (live: boolean): void => {
        setLive(live);
        changes.set(changes.value + 1);
      };
      while (visible && !signal.aborted) {
        try {
          await store.waitForChange(() => update(true), signal);
          await sleep(MIN_REST_MS);
        } catch {
          if (!signal.aborted) update(false);
          await sleep(POLL_INTERVAL_MS);
        }
      }
    },
    [visible, useShared(session), useShared(endpoint)],
  );
  return isLive;
}

export function KeysView({ route }: { readonly route: Route }): VNode {
  const store = route.api === 'v2' ? v2Store : v3Store;
  const [search, setSearch] = useState('');
  const isLive = useLiveUpdates(store);
  const key = route.params.get('key');
  const path = unescapeBytes(key || (route.params.get('prefix') ?? ''));
  const selected: Child = { path, isFolder: !key };
  const separator = separatorOf(route.api);
  const actions = (
    <>
      {isLive && <Live>Live</Live>}
      <ApiChoice route={route} />
      {route.api === 'v3' && <Button onClick={askToImport}>Import</Button>}
      <Button
        kind="primary"
        icon="plus"
        onClick={() => askForKey(store, key ? parentOf(path, separator) : path)}
      >
        New key
      </Button>
    </>
  );
  return (
    <Page
      title="Keys"
      summary={route.api === 'v2' ? 'The v2 directory tree.' : 'The v3 key space, grouped into folders.'}
      actions={actions}
    >
      <div class="browser">
        <section class="card">
          <header>
            <Search label="Search keys" onSearch={setSearch} />
            {route.api === 'v3' && (
              <Picker
                label="Separator"
                options={SEPARATORS.map((one) => [one, `Separator ${one}`] as const)}
                value={separator}
                onChange={chooseSeparator}
              />
            )}
          </header>
          {search === '' ? (
            <Tree key={separator} store={store} selected={selected} />
          ) : (
            <SearchResults key={search} store={store} text={unescapeBytes(search)} selected={selected} />
          )}
        </section>
        <Splitter />
        {key ? (
          <KeyPanel key={path} store={store} path={path} />
        ) : (
          <PrefixPanel key={separator + path} store={store} prefix={path} />
        )}
      </div>
    </Page>
  );
}
