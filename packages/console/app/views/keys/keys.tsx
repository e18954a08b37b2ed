// The key browser: a tree beside the selected key or prefix.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { type Bytes, escapeBytes, fromText, unescapeBytes } from '../../../src/model/bytes.ts';
import { type Child, parentOf } from '../../../src/model/listing.ts';
import { endpoint, sleep } from '../../api/http.ts';
import type { KeyStore } from '../../api/key-store.ts';
import { session } from '../../api/session.ts';
import { v2Store } from '../../api/v2-store.ts';
import { v3Store } from '../../api/v3-store.ts';
import { changes, useTask } from '../../hooks.ts';
import { MIN_REST_MS, POLL_INTERVAL_MS } from '../../limits.ts';
import { isVisible, link, type Route, useShared } from '../../state.ts';
import { ApiChoice, Button, Field, Search } from '../../ui/controls.tsx';
import { ask } from '../../ui/dialog.tsx';
import { Badge, Page } from '../../ui/layout.tsx';
import { KeyPanel } from './key-panel.tsx';
import { PrefixPanel } from './prefix-panel.tsx';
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

function askForKey(store: KeyStore, prefix: Bytes): void {
  ask({
    title: `New ${store.api} key`,
    body: (
      <>
        <Field label="Key" name="key" initial={escapeBytes(prefix)} />
        <label class="field">
          Value
          <textarea name="value" rows={6} spellcheck={false} />
        </label>
      </>
    ),
    verb: 'Create',
    async submit(field) {
      const key = unescapeBytes(store.api === 'v2' ? field('key').replace(/^\/?/, '/') : field('key'));
      if (!(await store.put(key, fromText(field('value')), null)))
        throw new Error('This key already exists. Open it to change its value.');
      location.assign(link('keys', store.api, { key }));
    },
  });
}

export function KeysView({ route }: { readonly route: Route }): VNode {
  const store = route.api === 'v2' ? v2Store : v3Store;
  const [search, setSearch] = useState('');
  const isLive = useLiveUpdates(store);
  const key = route.params.get('key');
  const path = unescapeBytes(key || (route.params.get('prefix') ?? ''));
  const selected: Child = { path, isFolder: !key };
  const actions = (
    <>
      {isLive && (
        <Badge tone="good">
          <span class="dot" />
          Live
        </Badge>
      )}
      <ApiChoice route={route} />
      <Button kind="primary" icon="plus" onClick={() => askForKey(store, key ? parentOf(path) : path)}>
        New key
      </Button>
    </>
  );
  return (
    <Page
      title="Keys"
      summary={route.api === 'v2' ? 'The v2 directory tree.' : 'The v3 key space, grouped by slashes.'}
      actions={actions}
    >
      <div class="browser">
        <section class="card">
          <header>
            <Search label="Search by prefix" onSearch={setSearch} />
          </header>
          <Tree key={search} store={store} prefix={unescapeBytes(search)} selected={selected} />
        </section>
        {key ? (
          <KeyPanel key={path} store={store} path={path} />
        ) : (
          <PrefixPanel key={path} store={store} prefix={path} />
        )}
      </div>
    </Page>
  );
}
