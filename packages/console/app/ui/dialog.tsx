// Modal forms, and the toast that confirms an action.
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { isKind } from '../api/http.ts';
import { useAction } from '../hooks.ts';
import { TOAST_MS } from '../limits.ts';
import { Shared, useShared } from '../state.ts';
import { Button, Field } from './controls.tsx';
import { Notice } from './layout.tsx';

export interface Form {
  readonly title: string;
  readonly body: ComponentChildren;
  /** The text of the submit button. */
  readonly verb: string;
  readonly isDestructive?: boolean;
  /** If it rejects, the dialog stays open and shows the error. */
  readonly submit: (field: (name: string) => string) => Promise<unknown>;
}

const openForm = new Shared<Form | undefined>(undefined);
export const toast = new Shared('');

export function ask(form: Form): void {
  openForm.set(form);
}

/** Without `onClose` the dialog cannot be dismissed. */
export function Dialog({ form, onClose }: { readonly form: Form; readonly onClose?: () => void }): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const action = useAction();
  const open = (): void => dialog.current?.showModal();
  const close = (): void => onClose && dialog.current?.close();
  useLayoutEffect(open, []);
  const submit = (event: Event): void => {
    event.preventDefault();
    const data = new FormData(event.currentTarget as HTMLFormElement);
    action.run(() => form.submit((name) => String(data.get(name) ?? '')).then(close));
  };
  return (
    <dialog ref={dialog} class={onClose ? '' : 'opaque'} aria-label={form.title} onClose={onClose ?? open}>
      <form class="stack" onSubmit={submit}>
        {!onClose && <img src="logo.svg" alt="" width="40" height="40" />}
        <h2>{form.title}</h2>
        {form.body}
        <ActionError error={action.error} />
        <div class="row end">
          {onClose && <Button onClick={close}>Cancel</Button>}
          <Button kind={form.isDestructive ? 'danger' : 'primary'} disabled={action.isBusy}>
            {form.verb}
          </Button>
        </div>
      </form>
    </dialog>
  );
}

export function ActionError({ error }: { readonly error: Error | undefined }): VNode | null {
  if (error === undefined) return null;
  if (isKind(error, 'unavailable')) {
    return (
      <Notice tone="bad" title="The outcome is unknown">
        {error.message} Check the result before you try again.
      </Notice>
    );
  }
  const isForbidden = isKind(error, 'forbidden') || isKind(error, 'v2-forbidden');
  return (
    <Notice tone="bad" title={isForbidden ? 'Your roles do not allow this' : 'The request failed'}>
      {error.message}
    </Notice>
  );
}

export function Credentials({
  hint,
  user = '',
}: {
  readonly hint: string;
  readonly user?: string | undefined;
}): VNode {
  return (
    <>
      <p class="muted">{hint}</p>
      <Field label="User" name="user" initial={user} autocomplete="username" />
      <Field label="Password" name="password" autocomplete="current-password" />
    </>
  );
}

export function Overlays(): VNode {
  const form = useShared(openForm);
  const message = useShared(toast);
  useEffect(() => {
    const timer = setTimeout(() => toast.set(''), TOAST_MS);
    return () => clearTimeout(timer);
  }, [message]);
  return (
    <>
      {form && (
        <Dialog key={form} form={form} onClose={() => openForm.value === form && openForm.set(undefined)} />
      )}
      <div role="status">{message && <div class="toast">{message}</div>}</div>
    </>
  );
}
