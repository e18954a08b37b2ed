// Modal forms, and the toast that confirms an action.
import type { ComponentChildren, VNode } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { isKind } from '../api/http.ts';
import { useAction, useDraft, useLifetime } from '../hooks.ts';
import { TOAST_MS } from '../limits.ts';
import { confirmDiscard, route, Shared, useShared, visit } from '../state.ts';
import { Button, Field } from './controls.tsx';
import { Notice } from './layout.tsx';

type Fields = (name: string) => string;

interface Context {
  readonly data: FormData;
  /** Aborts when the dialog closes. */
  readonly signal: AbortSignal;
  /** Opens a page, unless the user has closed the dialog meanwhile. */
  readonly go: (link: string) => void;
}

export interface Form {
  readonly title: string;
  readonly body: ComponentChildren;
  /** The text of the submit button. */
  readonly verb: string;
  readonly isDestructive?: boolean;
  /** Submitting changes nothing, so a timeout leaves no doubt about the outcome. */
  readonly isReadOnly?: boolean;
  readonly isWide?: boolean;
  /** `submit` writes in several steps, and stops after the current one when the dialog closes. */
  readonly isInterruptible?: boolean;
  /** The reads that come before `submit`. Until they end, the user can still cancel. */
  readonly check?: (field: Fields, context: Context) => Promise<unknown>;
  /** If it or `check` rejects, the dialog stays open and shows the error. */
  readonly submit: (field: Fields, context: Context) => Promise<unknown>;
}

const openForm = new Shared<Form | undefined>(undefined);
export const toast = new Shared('');
/** Failures of work that outlived its dialog or page. They stay on every page until they are dismissed. */
const failures = new Shared<readonly { readonly title: string; readonly error: Error }[]>([]);

route.subscribe(() => openForm.set(undefined));
visit.subscribe(() => {
  toast.set('');
  failures.set([]);
});

export function ask(form: Form): void {
  openForm.set(form);
}

export function reportFailure(title: string, error: Error): void {
  failures.set([...failures.value, { title, error }]);
}

export function Failures(): VNode {
  const all = useShared(failures);
  return (
    <>
      {all.map((failure) => (
        <Notice
          key={failure}
          tone="bad"
          title={failure.title}
          actions={
            <Button onClick={() => failures.set(all.filter((one) => one !== failure))}>Dismiss</Button>
          }
        >
          {failure.error.message}
        </Notice>
      ))}
    </>
  );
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
  const signal = useLifetime();
  /** True while a write is on its way, which nothing can take back. */
  const [isSent, setSent] = useState(false);
  const savedText = useRef('');
  const isUnsaved = (): boolean =>
    onClose !== undefined && dialog.current?.open === true && textIn(dialog.current) !== savedText.current;
  useDraft(isUnsaved);
  const open = (): void => dialog.current?.showModal();
  const close = (): void => onClose && dialog.current?.close();
  useLayoutEffect(() => {
    open();
    savedText.current = textIn(dialog.current);
    // Browsers do not let a page prevent the `cancel` event twice in a row, so the key itself is intercepted.
    const guard = (event: KeyboardEvent): void => {
      if (event.key !== 'Escape' || event.defaultPrevented || event.isComposing || !isUnsaved()) return;
      event.preventDefault();
      if (confirmDiscard()) close();
    };
    addEventListener('keydown', guard, { signal });
  }, []);
  const run = async (data: FormData): Promise<void> => {
    const field = (name: string): string => String(data.get(name) ?? '');
    const context = { data, signal, go: (link: string) => void (signal.aborted || location.assign(link)) };
    const [text, startedIn] = [textIn(dialog.current), visit.value];
    await form.check?.(field, context);
    if (!dialog.current?.open) return;
    setSent(!form.isReadOnly);
    try {
      await form.submit(field, context);
    } catch (error) {
      const outcome = isKind(error, 'unavailable') ? 'The outcome is unknown' : 'Failed';
      if (signal.aborted && !form.isReadOnly && visit.value === startedIn)
        reportFailure(`${outcome}: ${form.title.replace(/\?$/, '')}`, error as Error);
      throw error;
    } finally {
      setSent(false);
    }
    // The dialog stays open for whatever has been typed since.
    savedText.current = text;
    if (!isUnsaved()) close();
  };
  const submit = (event: Event): void => {
    event.preventDefault();
    const data = new FormData(event.currentTarget as HTMLFormElement);
    action.run(() => run(data));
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
          {onClose && isSent && !form.isInterruptible && (
            <span class="muted grow">The request has been sent, and cannot be cancelled.</span>
          )}
          {onClose && (
            <Button onClick={close}>{isSent ? (form.isInterruptible ? 'Stop' : 'Close') : 'Cancel'}</Button>
          )}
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
