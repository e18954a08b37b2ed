// A schedule: the replica that runs its ticks, and the last one that was started.
import { formatCount, preview } from '@quorate/admin';
import type { VNode } from 'preact';
import { readTick } from '../../../src/model/recipes.ts';
import { readContenders } from '../../api/recipes.ts';
import { v3Store } from '../../api/v3-store.ts';
import { useLoad } from '../../hooks.ts';
import { Badge, Fact } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { formatTime, LeaseLink, RecipeCard, type RecipeProps } from './parts.tsx';

const TIME_NAMES = { tick: 'Last tick', creation: 'Created', either: 'Last tick or creation' };

export function ScheduleCard({ name }: RecipeProps): VNode {
  const loaded = useLoad(
    (signal) => Promise.all([readContenders(`${name}/leader`, 1, signal), v3Store.get(`${name}/last`)]),
    [],
    'poll',
  );
  return (
    <RecipeCard name={name} kind="Schedule">
      <Show of={loaded}>
        {([{ entries, count }, last]) => {
          const [leader] = entries;
          const tick = last && readTick(last);
          return (
            <>
              <dl class="facts">
                <Fact name="Leader">
                  {leader ? preview(leader.value) : <Badge tone="warn">No replica is running</Badge>}
                </Fact>
                {leader?.lease && (
                  <Fact name="Lease">
                    <LeaseLink lease={leader.lease} />
                  </Fact>
                )}
                <Fact name="Standing by">{formatCount(Math.max(0, count - 1))}</Fact>
                {(!tick || tick.meaning === 'creation') && (
                  <Fact name="Last tick">{tick ? 'None yet' : 'Not recorded'}</Fact>
                )}
                {tick && <Fact name={TIME_NAMES[tick.meaning]}>{formatTime(tick.timeMs)}</Fact>}
              </dl>
              <p class="note">The keys do not tell the cron expression, or whether a tick succeeded.</p>
            </>
          );
        }}
      </Show>
    </RecipeCard>
  );
}
