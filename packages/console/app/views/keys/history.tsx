// The versions of a v3 key, what each changed, and rolling back to one.
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Entry } from '../../api/key-store.ts';
import { readKeyHistory, v3Store } from '../../api/v3-store.ts';
import { useLoad } from '../../hooks.ts';
import { HISTORY_PAGE_VERSIONS } from '../../limits.ts';
import { Button } from '../../ui/controls.tsx';
import { ask, toast } from '../../ui/dialog.tsx';
import { Badge } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { Diff } from './diff.tsx';
import { KeyWarning } from './recipe-warning.tsx';

function askToRollBack(current: Entry, target: Entry): void {
  ask({
    title: `Roll back to version ${target.version}?`,
    body: (
      <>
        <p class="muted">The earlier value is written as a new version.</p>
        <KeyWarning entry={current} change="value" />
        <Diff before={current.value} after={target.value} />
      </>
    ),
    verb: 'Roll back',
    async submit() {
      if (!(await v3Store.put(current.key, target.value, current)))
        throw new Error('The key has changed again. Nothing was saved; cancel and review it.');
      toast.set(`Rolled back to version ${target.version}`);
    },
  });
}

interface HistoryProps {
  /** The newest version. */
  readonly entry: Entry;
  /** Given if the key has been deleted since. */
  readonly onUndelete?: (version: Entry) => void;
}

export function KeyHistory({ entry, onUndelete }: HistoryProps): VNode {
  const [limit, setLimit] = useState(HISTORY_PAGE_VERSIONS);
  const [picked, setPicked] = useState<Entry>();
  const loaded = useLoad((signal) => readKeyHistory(entry, limit, signal), [entry.modified, limit]);
  return (
    <Show of={loaded}>
      {({ versions, end }) => {
        const shown = picked ?? versions[0]!;
        const previous = versions.find(({ modified }) => modified < shown.modified);
        return (
          <div class="history">
            <div class="versions">
              {versions.map((version) => (
                <button
                  key={version.modified}
                  type="button"
                  aria-pressed={version.modified === shown.modified}
                  onClick={() => setPicked(version)}
                >
                  <b>Version {version.version}</b> <span class="muted">revision {version.modified}</span>
                </button>
              ))}
              {end === 'more' && (
                <Button onClick={() => setLimit(limit + HISTORY_PAGE_VERSIONS)}>Show older</Button>
              )}
              {end === 'compacted' && <p class="muted">Older versions have been compacted.</p>}
            </div>
            <div class="stack">
              <div class="row">
                <span class="grow muted">
                  {previous
                    ? `Changes from version ${previous.version}`
                    : `Value of version ${shown.version}`}
                </span>
                {onUndelete ? (
                  <Button kind="primary" onClick={() => onUndelete(shown)}>
                    Undelete
                  </Button>
                ) : shown.modified === entry.modified ? (
                  <Badge tone="info">Current</Badge>
                ) : (
                  <Button onClick={() => askToRollBack(entry, shown)}>Roll back to this</Button>
                )}
              </div>
              <Diff before={(previous ?? shown).value} after={shown.value} />
            </div>
          </div>
        );
      }}
    </Show>
  );
}
