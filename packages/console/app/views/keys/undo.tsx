// Undoes a recent delete or overwrite under a prefix, as `etcdctl undo` does.

import {
  areRelated,
  type Bytes,
  describePastChange,
  describeRevisions,
  escapeBytes,
  type PastChange,
  PastChanges,
  planUndo,
  plural,
  prefixRange,
  RECENT_REVISIONS,
  type UndoPlan,
} from '@quorate/admin';
import type { VNode } from 'preact';
import { openKeySpace } from '../../api/key-space.ts';
import { useLoad } from '../../hooks.ts';
import { LISTED_PAST_CHANGES } from '../../limits.ts';
import { Checkbox } from '../../ui/controls.tsx';
import { ask } from '../../ui/dialog.tsx';
import { Empty, Notice } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { describePrefix } from './key-files.tsx';
import { reviewEdits } from './review.tsx';

const SHOWN_KEPT_KEYS = 10;

const revisionsOf = ({ firstRevision, lastRevision }: PastChange): string =>
  `${firstRevision} ${lastRevision}`;

/** The latest deletes come first, because one of them is the likeliest mistake. */
async function listChanges(prefix: Bytes, signal: AbortSignal): Promise<PastChange[]> {
  const [space, range] = [openKeySpace(signal), prefixRange(prefix)];
  const last = (await space.page(range, 0, 1)).currentRevision;
  const changes = new PastChanges(undefined, areRelated);
  await space.events(range, Math.max(1, last - RECENT_REVISIONS), last, (event) => changes.add(event));
  const all = [...changes.latestDeletes(), ...changes.largest(LISTED_PAST_CHANGES)];
  return [...new Map(all.map((change) => [revisionsOf(change), change])).values()];
}

function ChangeList({ prefix }: { readonly prefix: Bytes }): VNode {
  const loaded = useLoad((signal) => listChanges(prefix, signal), []);
  return (
    <Show of={loaded}>
      {(changes) =>
        changes.length === 0 ? (
          <Empty icon="clock" title="Nothing to undo">
            The recent history has no deletes or overwrites here. For compacted history, run{' '}
            <code>etcdctl undo --archive-url</code>.
          </Empty>
        ) : (
          <>
            <p class="muted">
              The latest deletes of {describePrefix(prefix)}, and then the largest recent changes.
            </p>
            <div class="options">
              {changes.map((change, index) => (
                <label key={revisionsOf(change)} class="check">
                  <input
                    type="radio"
                    name="change"
                    value={revisionsOf(change)}
                    defaultChecked={index === 0}
                    required
                  />
                  <span>
                    <b>
                      {describePastChange(change)}
                      {change.lastRevision > change.firstRevision && ', one by one'}
                    </b>
                    <small>{describeRevisions(change.firstRevision, change.lastRevision)}</small>
                  </span>
                </label>
              ))}
            </div>
            <Checkbox name="overwrite">Also revert those of its keys that changed again later</Checkbox>
          </>
        )
      }
    </Show>
  );
}

function Untouched({ plan: { kept, leased, until } }: { readonly plan: UndoPlan }): VNode {
  const names = kept.slice(0, SHOWN_KEPT_KEYS).map(({ key }) => escapeBytes(key));
  return (
    <>
      {kept.length > 0 && (
        <Notice
          tone="info"
          title={`Keeping ${plural(kept.length, 'key')} that changed after revision ${until}`}
        >
          <span class="mono">{names.join(', ')}</span>
          {kept.length > names.length && ', …'}
        </Notice>
      )}
      {leased > 0 && <p class="muted">Leaving {plural(leased, 'leased key')} alone.</p>}
    </>
  );
}

export function askToUndo(prefix: Bytes): void {
  ask({
    title: 'Undelete or undo',
    body: <ChangeList prefix={prefix} />,
    verb: 'Review changes',
    isReadOnly: true,
    async submit(field, { signal }) {
      const [first, until] = field('change').split(' ').map(Number);
      if (!first || !until) throw new Error('No change is selected.');
      const keys = new Set<Bytes>();
      await openKeySpace(signal).events(prefixRange(prefix), first, until, ({ key }) => keys.add(key));
      const matches = (key: Bytes): boolean => keys.has(key);
      const request = { prefix, revision: first - 1, until, matches, overwrite: field('overwrite') !== '' };
      await reviewEdits(
        {
          title: `Undo ${describeRevisions(first, until)}`,
          async plan(space) {
            const plan = await planUndo(space, space, request);
            return { edits: plan.edits, notes: <Untouched plan={plan} /> };
          },
        },
        signal,
      );
    },
  });
}
