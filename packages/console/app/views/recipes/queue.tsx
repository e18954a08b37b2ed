// A work queue: its jobs by state, and retrying the dead ones.
import { type Bytes, formatCount, plural, preview } from '@quorate/admin';
import { Fragment, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import { type DeadLetter, readDeadLetter } from '../../../src/model/recipes.ts';
import { JOB_STATES, type Job, readQueue, retryJob } from '../../api/queues.ts';
import { useLoad } from '../../hooks.ts';
import { PAGE_ROWS, QUEUE_ROWS } from '../../limits.ts';
import { link } from '../../state.ts';
import { Button } from '../../ui/controls.tsx';
import { ask, toast } from '../../ui/dialog.tsx';
import { Badge, Fact, Table } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { formatTime, LeaseLink, RecipeCard, type RecipeProps } from './parts.tsx';

const TONES = { Running: 'good', Waiting: undefined, Delayed: 'info', Dead: 'bad' } as const;

function askToRetry(name: Bytes, job: Job, { value }: DeadLetter): void {
  ask({
    title: 'Retry this job?',
    body: (
      <>
        <pre class="value">{preview(value)}</pre>
        <p class="muted">It returns to the queue with its ID and a new count of deliveries.</p>
      </>
    ),
    verb: 'Retry',
    async submit() {
      if (!(await retryJob(name, job, value)))
        throw new Error('Another client has retried or discarded this job. Nothing was changed.');
      toast.set('Returned the job to its queue');
    },
  });
}

function statusOf({ id, state, entry, lease }: Job, letter: DeadLetter | undefined): VNode | string {
  if (letter) return `Failed ${formatTime(letter.failedAtMs)}`;
  if (state === 'Dead') return 'The record of its failure is unreadable.';
  if (state === 'Delayed') return `Due ${formatTime(Number(entry.key.split('/').at(-2)))}`;
  if (lease)
    return (
      <>
        Lease <LeaseLink lease={lease} />
      </>
    );
  return `Pushed ${formatTime(Number.parseInt(id, 10) / 1000)}`;
}

function JobRow({ name, job }: RecipeProps & { readonly job: Job }): VNode {
  const { id, state, entry } = job;
  const letter = state === 'Dead' ? readDeadLetter(entry.value) : undefined;
  return (
    <tr>
      <td>
        <Badge tone={TONES[state]}>{state}</Badge>
      </td>
      <td class="mono">
        <p>{preview((letter ?? entry).value)}</p>
        <a href={link('keys', 'v3', { key: entry.key })}>
          <small>{id}</small>
        </a>
      </td>
      <td>{formatCount((letter ?? job).deliveries)}</td>
      <td>
        {letter && <p class="job-error">{letter.errors.join('\nCaused by ')}</p>}
        <span class="muted">{statusOf(job, letter)}</span>
      </td>
      <td class="actions">
        {letter && <Button onClick={() => askToRetry(name, job, letter)}>Retry</Button>}
      </td>
    </tr>
  );
}

export function QueueCard({ name }: RecipeProps): VNode {
  const [limits, setLimits] = useState({
    Running: QUEUE_ROWS,
    Waiting: QUEUE_ROWS,
    Delayed: QUEUE_ROWS,
    Dead: QUEUE_ROWS,
  });
  const loaded = useLoad((signal) => readQueue(name, limits, signal), [limits], 'poll');
  return (
    <RecipeCard
      name={name}
      kind="Queue"
      summary={loaded.data && plural(loaded.data.idleClients, 'idle client')}
    >
      <Show of={loaded}>
        {({ counts, jobs }) => (
          <>
            <dl class="facts">
              {JOB_STATES.map((state) => (
                <Fact key={state} name={state}>
                  {formatCount(counts[state])}
                </Fact>
              ))}
            </dl>
            {jobs.length > 0 && (
              <Table columns={['State', 'Job', 'Deliveries', 'Details', '']}>
                {JOB_STATES.map((state) => (
                  <Fragment key={state}>
                    {jobs
                      .filter((job) => job.state === state)
                      .map((job) => (
                        <JobRow key={job.id} name={name} job={job} />
                      ))}
                    {counts[state] > limits[state] && (
                      <tr class="more-row">
                        <td colSpan={5}>
                          <button
                            type="button"
                            class="more"
                            onClick={() => setLimits({ ...limits, [state]: limits[state] + PAGE_ROWS })}
                          >
                            Show more {state.toLowerCase()} jobs
                          </button>
                        </td>
                      </tr>
                    )}
                  </Fragment>
                ))}
              </Table>
            )}
            {jobs.some(({ state, deliveries }) => deliveries > Number(state === 'Running')) && (
              <p class="note">
                The keys do not tell why an earlier delivery ended. Only a dead job records its error.
              </p>
            )}
          </>
        )}
      </Show>
    </RecipeCard>
  );
}
