// A lock, an election or a semaphore, with its holders and waiters.
import { formatCount, plural, preview } from '@quorate/admin';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { type Contest, readContest, recipeOf } from '../../../src/model/recipes.ts';
import type { Entry } from '../../api/key-store.ts';
import { readLeases } from '../../api/leases.ts';
import { readContenders } from '../../api/recipes.ts';
import { v3Store } from '../../api/v3-store.ts';
import { useAction, useLifetime, useLoad } from '../../hooks.ts';
import { PAGE_ROWS } from '../../limits.ts';
import { link } from '../../state.ts';
import { Button } from '../../ui/controls.tsx';
import { ActionError } from '../../ui/dialog.tsx';
import { Badge, KeyLink, Table } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { askToDelete } from '../keys/key-actions.tsx';
import { askToRevoke } from '../leases.tsx';
import { LeaseLink, RecipeCard, type RecipeProps } from './parts.tsx';

/** The clients that wait for a job form a semaphore named `QUEUE/idle`, with this many permits. */
const IDLE_PERMITS = 3;

function Position({
  contest: { kind, standings },
  at,
}: {
  readonly contest: Contest;
  readonly at: number;
}): VNode {
  if (standings[at] === 'holds')
    return <Badge tone="good">{kind === 'Election' ? 'Leader' : 'Holder'}</Badge>;
  const place = standings.slice(0, at + 1).filter((standing) => standing !== 'holds').length;
  if (standings[at] === 'waits') return <Badge>Waiter {place}</Badge>;
  return <Badge>{kind === 'Semaphore' ? 'Not recorded' : `If a lock, waiter ${place}`}</Badge>;
}

function summaryOf({ kind, permits, standings }: Contest, count: number): string {
  const holders = standings.filter((standing) => standing === 'holds').length;
  const isKnown =
    !standings.includes('unknown') && (count === standings.length || standings.at(-1) === 'waits');
  const parts = isKnown
    ? [kind === 'Semaphore' && `${formatCount(holders)} held`, `${formatCount(count - holders)} waiting`]
    : [plural(count, 'caller')];
  return [permits.length === 1 && plural(permits[0]!, 'permit'), ...parts].filter(Boolean).join(' · ');
}

function doubtOf({ kind, permits, standings }: Contest): string | undefined {
  if (permits.length > 1)
    return `The callers disagree on the number of permits (${permits.join(', ')}). Each applies its own.`;
  if (kind === 'Semaphore' && permits.length === 0) return 'The keys do not tell how many permits there are.';
  if (!standings.includes('unknown')) return undefined;
  return kind === 'Semaphore'
    ? 'A key from tryAcquire or from a 0.3 client does not tell whether it has a permit.'
    : 'The keys do not tell a lock from a semaphore that was taken with tryAcquire, whose callers all hold a permit.';
}

/** Revokes the caller's lease. If only its key were deleted, most clients would never learn that they have lost the lock. */
async function askToRelease({ lease }: Entry, signal: AbortSignal): Promise<void> {
  const [current] = await readLeases([lease!], signal);
  if (current === undefined) throw new Error('Its lease has already ended.');
  askToRevoke(current);
}

export function ContestCard({ name }: RecipeProps): VNode {
  const [limit, setLimit] = useState(PAGE_ROWS);
  const loaded = useLoad((signal) => readContenders(name, limit, signal), [limit], 'poll');
  const action = useAction();
  const shown = useLifetime();
  const { entries = [], count = 0 } = loaded.data ?? {};
  if (count === 0) {
    return (
      <RecipeCard name={name} kind={undefined}>
        <Show of={loaded}>{() => <p class="note">Nobody holds it any more.</p>}</Show>
      </RecipeCard>
    );
  }
  const contest = readContest(name, entries);
  const mayBeQueue =
    name.endsWith('/idle') &&
    contest.kind === 'Semaphore' &&
    contest.permits.every((permits) => permits === IDLE_PERMITS);
  const isBlocked =
    contest.kind !== 'Semaphore' && recipeOf(entries[0]!.key, entries[0]!.lease)?.name !== name;
  const doubt = isBlocked
    ? 'The oldest key belongs to no caller. Nobody gets a lock of this name until that key is deleted or expires.'
    : mayBeQueue
      ? 'The keys do not tell the idle consumers of a queue without jobs from the callers of a semaphore.'
      : doubtOf(contest);
  return (
    <RecipeCard
      name={name}
      kind={mayBeQueue ? 'Empty queue or semaphore' : contest.kind}
      summary={isBlocked ? 'Blocked' : mayBeQueue ? plural(count, 'client') : summaryOf(contest, count)}
    >
      <Show of={loaded}>
        {() => (
          <div class="even">
            <Table
              columns={[
                'Position',
                'Lease',
                'Since revision',
                contest.kind === 'Election' ? 'Value' : '',
                '',
              ]}
            >
              {entries.map((entry, at) => {
                const { key, lease, created, value } = entry;
                const isCaller = recipeOf(key, lease)?.name === name;
                return (
                  <tr key={key}>
                    <td>
                      {mayBeQueue && <span class="muted">Idle, or </span>}
                      {isCaller ? (
                        <Position contest={contest} at={at} />
                      ) : (
                        <Badge tone="warn">Other key in the way</Badge>
                      )}
                    </td>
                    <td>{lease ? <LeaseLink lease={lease} /> : 'None'}</td>
                    <td>
                      <a href={link('keys', 'v3', { key })}>{created}</a>
                    </td>
                    <td class="mono">
                      {isCaller ? contest.kind === 'Election' && preview(value) : <KeyLink path={key} />}
                    </td>
                    <td class="actions">
                      <Button
                        kind="danger"
                        onClick={() =>
                          isCaller
                            ? action.run(() => askToRelease(entry, shown))
                            : askToDelete(v3Store, entry)
                        }
                      >
                        {isCaller ? 'Release' : 'Delete key'}
                      </Button>
                    </td>
                  </tr>
                );
              })}
            </Table>
            {count > limit && (
              <button type="button" class="more" onClick={() => setLimit(limit + PAGE_ROWS)}>
                Show more
              </button>
            )}
            <ActionError error={action.error} isReadOnly />
            {doubt && <p class="note">{doubt}</p>}
          </div>
        )}
      </Show>
    </RecipeCard>
  );
}
