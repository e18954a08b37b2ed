// Modal forms, and the toast that confirms an action.
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { isKind } from '../api/http.ts';
import { useAction } from '../hooks.ts';
import { TOAST_MS } from '../limits.ts';
import { confirmDiscard, Shared, useShared } from '../state.ts';
import { Button, Field } from './controls.tsx';
import { Notice } from './layout.tsx';

export interface Form {
  readonly title: string;
  readonly body: ComponentChildren;
  /** The text of the submit button. */
  readonly verb: string;
  readonly isDestructive?: boolean;
  /** Submitting changes nothing, so a timeout leaves no doubt about the outcome. */
  readonly isReadOnly?: boolean;
  readonly isWide?: boolean;
  /** If it rejects, the dialog stays open and shows the error. The signal aborts when the dialog closes. */
  readonly submit: (
    field: (name: string) => string,
    context: { readonly data: FormData; readonly signal: AbortSignal },
  ) => Promise<unknown>;
}

const openForm = new Shared<Form | undefined>(undefined);
export const toast = new Shared('');

export function ask(form: Form): void {
  openForm.set(form);
}

/** The value editor keeps its text in a hidden input. */
function textIn(dialog: HTMLDialogElement | null): string {
  const inputs = dialog?.querySelectorAll<HTMLInputElement>('[type=text], [type=password], [type=hidden]');
  return JSON.stringify(Array.from(inputs ?? [], ({ value }) => value).filter(Boolean));
}

/** Without `onClose` the dialog cannot be dismissed. */
export function Dialog({ form, onClose }: { readonly form: Form; readonly onClose?: () => void }): VNode {
  const dialog = useRef<HTMLDialogElement>(null);
  const action = useAction();
  const open = (): void => dialog.current?.showModal();
  const close = (): void => onClose && dialog.current?.close();
  const [lifetime] = useState(() => new AbortController());
  useLayoutEffect(() => {
    open();
    const initial = textIn(dialog.current);
    // Browsers do not let a page prevent the `cancel` event twice in a row, so the key itself is intercepted.
    const guard = (event: KeyboardEvent): void => {
      if (
        event.key !== 'Escape' ||
        event.defaultPrevented ||
        event.isComposing ||
        textIn(dialog.current) === initial
      )
        return;
      event.preventDefault();
      if (confirmDiscard()) close();
    };
    if (onClose) addEventListener('keydown', guard, { signal: lifetime.signal });
    return () => lifetime.abort();
  }, []);
  const submit = (event: Event): void => {
    event.preventDefault();
    const data = new FormData(event.currentTarget as HTMLFormElement);
    const field = (name: string): string => String(data.get(name) ?? '');
    action.run(() => form.submit(field, { data, signal: lifetime.signal }).then(close));
  };
  return (
    <dialog
      ref={dialog}
      class={onClose ? (form.isWide ? 'wide' : '') : 'opaque'}
      aria-label={form.title}
      onClose={onClose ?? open}
    >
      <form class="stack" onSubmit={submit}>
        {!onClose && <img src="logo.svg" alt="" width="40" height="40" />}
        <h2>{form.title}</h2>
        {form.body}
        <ActionError error={action.error} isReadOnly={form.isReadOnly} />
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

interface ActionErrorProps {
  readonly error: Error | undefined;
  readonly isReadOnly?: boolean | undefined;
}

export function ActionError({ error, isReadOnly }: ActionErrorProps): VNode | null {
  if (error === undefined) return null;
  if (isKind(error, 'unavailable') && !isReadOnly) {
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
