// The loading, forbidden and disconnected states of a view.
import type { ComponentChildren, VNode } from 'preact';
import { isKind } from '../api/http.ts';
import { session, signInToV2 } from '../api/session.ts';
import type { Loaded } from '../hooks.ts';
import { mayLeave } from '../state.ts';
import { Button } from './controls.tsx';
import { ask, Credentials } from './dialog.tsx';
import { Empty } from './layout.tsx';

export function askV2Credentials(): void {
  // Another user's sign-in discards this one's drafts.
  if (session.value.v2 !== undefined && !mayLeave()) return;
  ask({
    title: 'Sign in to the v2 API',
    body: <Credentials hint="The v2 API has its own users and roles." />,
    verb: 'Sign in',
    isReadOnly: true,
    submit: (field) => signInToV2(field('user'), field('password')),
  });
}

export function Failure({ error }: { readonly error: Error }): VNode {
  if (isKind(error, 'forbidden')) {
    return (
      <Empty icon="lock" title="Permission denied">
        Your roles do not give you access to this.
      </Empty>
    );
  }
  if (isKind(error, 'v2-forbidden')) {
    const signIn = <Button onClick={askV2Credentials}>Sign in to v2</Button>;
    return (
      <Empty icon="lock" title="Permission denied" actions={signIn}>
        This needs the name and password of a v2 user who has access.
      </Empty>
    );
  }
  return (
    <Empty icon="warn" title="Not available">
      {error.message}
    </Empty>
  );
}

interface ShowProps<T> {
  readonly of: Loaded<T>;
  readonly children: (data: T) => ComponentChildren;
}

/** During a temporary failure, the last data stays visible and is marked as out of date, so that an open editor keeps its draft. */
export function Show<T>({ of: { data, error }, children }: ShowProps<T>): VNode {
  const isTemporary = isKind(error, 'unavailable') || isKind(error, 'unauthenticated');
  if (error !== undefined && (data === undefined || !isTemporary)) return <Failure error={error} />;
  if (data === undefined) return <p class="loading">Loading…</p>;
  return (
    <>
      {error && <p class="stale warn">Out of date. {error.message}</p>}
      {children(data)}
    </>
  );
}
