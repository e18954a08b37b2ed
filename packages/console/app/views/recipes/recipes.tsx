// The page of locks, elections, semaphores, queues and schedules.
import { type Bytes, plural, unescapeBytes } from '@quorate/admin';
import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { distinctRecipes } from '../../../src/model/recipes.ts';
import { unlessForbidden } from '../../api/leases.ts';
import { findByLeases, type Scan, scanRecipes } from '../../api/recipes.ts';
import { type Session, session } from '../../api/session.ts';
import { useLoad } from '../../hooks.ts';
import { MAX_LOCK_LEASES, PAGE_ROWS, SEARCH_BATCH_KEYS } from '../../limits.ts';
import { Command } from '../../ui/command.tsx';
import { Button, Search } from '../../ui/controls.tsx';
import { Empty, Notice, Page } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { ContestCard } from './contest.tsx';
import { QueueCard } from './queue.tsx';
import { ScheduleCard } from './schedule.tsx';

const CARDS = { contest: ContestCard, queue: QueueCard, schedule: ScheduleCard };
const REFUSED: Scan = { recipes: [], scanned: 0, isComplete: false };

/** Whether a scan must not be repeated automatically. A long one is too costly, and a refused one would fill the audit log. */
const isFinal = (scan: Scan): boolean => scan.scanned > SEARCH_BATCH_KEYS || !scan.isComplete;

async function scanReadable(prefix: Bytes, signal: AbortSignal): Promise<Scan> {
  // If the prefix is refused, try it as a folder, because the user's permissions,
  // which the page may not know, may cover only `PREFIX/`.
  for (const candidate of prefix ? [prefix, `${prefix}/`] : [prefix]) {
    const scan = await scanRecipes(candidate, signal).catch(unlessForbidden);
    if (scan !== undefined) return scan;
  }
  return REFUSED;
}

function limitationOf(scan: Scan, leases: Scan): string | undefined {
  if (scan === REFUSED) return 'Your roles do not allow a search of these keys.';
  if (!scan.isComplete) return `The search reached its limit after ${plural(scan.scanned, 'key')}.`;
  return leases.isComplete
    ? undefined
    : `It follows ${MAX_LOCK_LEASES} of ${plural(leases.scanned, 'lease')}.`;
}

function Recipes({ prefix, onRestart }: { readonly prefix: Bytes; readonly onRestart: () => void }): VNode {
  const [limit, setLimit] = useState(PAGE_ROWS);
  const kept = useRef<{ scan: Scan; session: Session } | undefined>(undefined);
  const leased = useLoad((signal) => findByLeases(prefix, signal), [], 'poll');
  const scanned = useLoad(
    async (signal) => {
      if (kept.current?.session !== session.value || !isFinal(kept.current.scan))
        kept.current = { session: session.value, scan: await scanReadable(prefix, signal) };
      return kept.current.scan;
    },
    [],
    'poll',
  );
  const recipes = distinctRecipes([leased, scanned].flatMap(({ data }) => data?.recipes ?? []));
  const limitation = scanned.data && leased.data && limitationOf(scanned.data, leased.data);
  const footer = (scan: Scan): VNode => (
    <>
      {recipes.length === 0 && leased.data?.isFolder && <ContestCard name={prefix} />}
      {recipes.length === 0 && !leased.data?.isFolder && (
        <div class="card">
          <Empty icon="lock" title="No locks, queues or schedules found">
            Take a lock with <Command words={['lock', 'my-lock']} />.
          </Empty>
        </div>
      )}
      <div class="row">
        {recipes.length > limit && <Button onClick={() => setLimit(limit + PAGE_ROWS)}>Show more</Button>}
        {isFinal(scan) && scan !== REFUSED && (
          <>
            <Button onClick={onRestart}>Search again</Button>
            <span class="muted">
              {plural(scan.scanned, 'key')} searched. Until the next search, a new queue appears only while it
              is in use.
            </span>
          </>
        )}
      </div>
    </>
  );
  return (
    <>
      {limitation && (
        <Notice tone="info" title="This list may be incomplete">
          {limitation} Look up others by name.
        </Notice>
      )}
      {recipes.slice(0, limit).map(({ type, name }) => {
        const Card = CARDS[type];
        return <Card key={`${type} ${name}`} name={name} />;
      })}
      <Show of={leased}>{() => <Show of={scanned}>{footer}</Show>}</Show>
    </>
  );
}

export function RecipesView(): VNode {
  const [prefix, setPrefix] = useState('');
  const [restarts, setRestarts] = useState(0);
  return (
    <Page
      title="Locks and queues"
      summary="Locks, elections, semaphores, queues and schedules, as their keys describe them."
      actions={<Search label="Look up by name or prefix" onSearch={setPrefix} />}
    >
      <Recipes
        key={`${restarts} ${prefix}`}
        prefix={unescapeBytes(prefix)}
        onRestart={() => setRestarts(restarts + 1)}
      />
    </Page>
  );
}
