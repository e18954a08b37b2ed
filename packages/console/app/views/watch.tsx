// A live list of changes. After a pause or a disconnect it resumes at the next revision.

import { type Bytes, kubernetesKind, plural, preview, unescapeBytes } from '@quorate/admin';
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { endpoint, isKind, sleep } from '../api/http.ts';
import type { KeyStore } from '../api/key-store.ts';
import { session } from '../api/session.ts';
import { v2Store } from '../api/v2-store.ts';
import { v3Store } from '../api/v3-store.ts';
import { useTask } from '../hooks.ts';
import { MAX_WATCH_EVENTS, MAX_WATCH_OBJECT_BYTES, MIN_REST_MS, POLL_INTERVAL_MS } from '../limits.ts';
import { type Api, type Route, useShared } from '../state.ts';
import { Live } from '../ui/cluster-state.tsx';
import { ApiChoice, Button, Search } from '../ui/controls.tsx';
import { Icon } from '../ui/icon.tsx';
import { Badge, Card, Empty, KeyLink, Page, Table } from '../ui/layout.tsx';
import { Failure } from '../ui/load-state.tsx';
import { KubernetesObject } from './keys/kubernetes.tsx';

interface Row {
  readonly number: number;
  readonly received: Date;
  readonly action: string;
  readonly key: Bytes;
  /** The start of the value, or the kind of a Kubernetes object. */
  readonly summary: string;
  /** The whole value of a recent Kubernetes object. */
  object: Bytes | undefined;
  readonly revision: number;
}

function dropOldObjects(rows: readonly Row[]): void {
  let bytes = 0;
  for (const row of rows) {
    bytes += row.object?.length ?? 0;
    if (bytes > MAX_WATCH_OBJECT_BYTES) row.object = undefined;
  }
}

interface EventRowProps {
  readonly api: Api;
  readonly row: Row;
  readonly isNewest: boolean;
}

/** The newest object is expanded until the next event arrives. Once the user has clicked in it, it stays expanded. */
function EventRow({ api, row, isNewest }: EventRowProps): VNode {
  const [isOpen = isNewest, setOpen] = useState<boolean>();
  return (
    <>
      <tr>
        <td class="muted">{row.received.toTimeString().slice(0, 8)}</td>
        <td>{row.revision}</td>
        <td>
          <Badge tone={/delete|expire/i.test(row.action) ? 'bad' : 'info'}>{row.action}</Badge>
        </td>
        <td>
          <KeyLink api={api} path={row.key} />
        </td>
        <td class="mono muted">
          {row.object ? (
            <button type="button" class="disclosure" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
              <Icon name="chevron" />
              {row.summary}
            </button>
          ) : (
            row.summary
          )}
        </td>
      </tr>
      {isOpen && row.object && (
        <tr class="detail" onPointerDown={() => setOpen(true)}>
          <td colSpan={5}>
            <KubernetesObject value={row.object} revision={row.revision} />
          </td>
        </tr>
      )}
    </>
  );
}

interface EventsProps {
  readonly store: KeyStore;
  readonly prefix: Bytes;
  readonly onRestart: () => void;
}

function Events({ store, prefix, onRestart }: EventsProps): VNode {
  const log = useRef({ position: 0, total: 0, rows: [] as Row[] }).current;
  const [, setRendered] = useState(0);
  const [isPaused, setPaused] = useState(false);
  const [state, setState] = useState<'Connecting' | 'Watching' | Error>('Connecting');
  // Rendering on a timer keeps the page responsive at any event rate.
  useEffect(() => {
    const timer = setInterval(() => setRendered(log.total), MIN_REST_MS / 2);
    return () => clearInterval(timer);
  }, []);
  useTask(
    async (signal) => {
      while (!isPaused && !signal.aborted) {
        try {
          for await (const events of store.watch(prefix, log, signal)) {
            setState('Watching');
            for (const { action, entry } of events) {
              const kind = kubernetesKind(entry.value);
              log.rows.unshift({
                number: ++log.total,
                received: new Date(),
                action,
                key: entry.key,
                summary: kind ?? preview(entry.value),
                object: kind && entry.value,
                revision: entry.modified,
              });
              log.rows.splice(MAX_WATCH_EVENTS);
            }
            dropOldObjects(log.rows);
          }
        } catch (error) {
          if (signal.aborted) return;
          if (!isKind(error, 'unavailable') && !isKind(error, 'unauthenticated'))
            return setState(error as Error);
        }
        setState('Connecting');
        await sleep(POLL_INTERVAL_MS);
      }
    },
    [isPaused, useShared(session), useShared(endpoint)],
  );
  const running = isPaused ? 'Paused' : state;
  const actions = (
    <>
      {running === 'Watching' ? (
        <Live>Watching</Live>
      ) : (
        <Badge tone="warn">
          <span class="dot" />
          {running instanceof Error ? 'Stopped' : running}
        </Badge>
      )}
      <Button onClick={() => setPaused(!isPaused)}>{isPaused ? 'Resume' : 'Pause'}</Button>
      <Button onClick={onRestart}>Restart</Button>
    </>
  );
  return (
    <Card
      title={`${log.total > MAX_WATCH_EVENTS ? `Latest ${MAX_WATCH_EVENTS} of ` : ''}${plural(log.total, 'event')}`}
      actions={actions}
    >
      {state instanceof Error ? (
        <Failure error={state} />
      ) : (
        log.total === 0 && (
          <Empty icon="pulse" title="Waiting for changes">
            Writes and deletions appear here as they happen.
          </Empty>
        )
      )}
      {log.total > 0 && (
        <Table columns={['Received', store.api === 'v3' ? 'Revision' : 'Index', 'Event', 'Key', 'Value']}>
          {log.rows.map((row) => (
            <EventRow key={row.number} api={store.api} row={row} isNewest={row.number === log.total} />
          ))}
        </Table>
      )}
    </Card>
  );
}

export function WatchView({ route }: { readonly route: Route }): VNode {
  const [prefix, setPrefix] = useState(route.params.get('prefix') ?? '');
  const [restarts, setRestarts] = useState(0);
  const label = route.api === 'v2' ? 'Directory to watch' : 'Prefix to watch';
  return (
    <Page
      title="Watch"
      summary="Changes as they are committed, newest first."
      actions={
        <>
          <Search label={label} initial={prefix} onSearch={setPrefix} />
          <ApiChoice route={route} />
        </>
      }
    >
      <Events
        key={`${restarts} ${prefix}`}
        store={route.api === 'v2' ? v2Store : v3Store}
        prefix={unescapeBytes(prefix)}
        onRestart={() => setRestarts(restarts + 1)}
      />
    </Page>
  );
}
