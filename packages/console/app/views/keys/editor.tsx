// Edits a value by compare-and-swap. On a conflict the draft stays, and nothing beyond the user's own change is written
// without asking.

import { type Bytes, fromHex, toEditableText, toHex, toText } from '@quorate/admin';
import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { indentJson } from '../../../src/model/json.ts';
import { guessSyntax, syntaxError, syntaxOf } from '../../../src/model/syntax.ts';
import { fromEditedText, mergeValues } from '../../../src/model/text-edit.ts';
import type { Entry, Expiry, KeyStore } from '../../api/key-store.ts';
import { readLeases } from '../../api/leases.ts';
import { CodeEditor } from '../../editor/code-editor.tsx';
import type { EditorHandle } from '../../editor/codemirror.ts';
import { useAction, useDraft } from '../../hooks.ts';
import { MAX_LIVE_CHECK_LENGTH } from '../../limits.ts';
import { Button, Choice } from '../../ui/controls.tsx';
import { ActionError, ask, toast } from '../../ui/dialog.tsx';
import { Badge, Notice } from '../../ui/layout.tsx';
import { confirmSyntax } from './confirm-syntax.tsx';
import { Diff } from './diff.tsx';
import { KeyWarning } from './recipe-warning.tsx';
import { textOf } from './tokens.tsx';
import { readTtl, TtlField } from './ttl.tsx';

interface EditorProps {
  readonly store: KeyStore;
  /** The key as it was when editing began. */
  readonly entry: Entry;
  readonly onClose: () => void;
}

interface Draft {
  readonly format: 'Text' | 'Hex';
  readonly text: string;
  /** The value from which the text was made. It supplies the original line endings when the text is saved. */
  readonly source: Bytes;
}

function toDraft(source: Bytes, preferred: Draft['format']): Draft {
  const text = preferred === 'Text' ? toEditableText(source) : undefined;
  return text === undefined
    ? { format: 'Hex', text: toHex(source), source }
    : { format: 'Text', text, source };
}

const toValue = ({ format, text, source }: Draft): Bytes =>
  format === 'Hex' ? fromHex(text) : fromEditedText(text, source);

/** Undefined while the hex digits are incomplete. */
function tryValue(draft: Draft): Bytes | undefined {
  try {
    return toValue(draft);
  } catch {
    return undefined;
  }
}

const expiryOf = ({ lease, ttlSeconds }: Entry): string | boolean => lease ?? ttlSeconds !== undefined;

interface ConflictProps {
  readonly original: Entry;
  readonly stored: Entry | null;
  readonly mine: Bytes | undefined;
  readonly merged: Bytes | undefined;
}

function Conflict({ original, stored, mine, merged }: ConflictProps): VNode {
  const after = merged ?? mine;
  return (
    <>
      <Notice
        tone="warn"
        title={`Conflict: this key was ${stored ? 'changed' : 'deleted'} while you were editing`}
      >
        Nothing was saved.{' '}
        {merged === undefined
          ? 'The stored value (-) is compared with yours (+) below.'
          : 'Merging keeps the other change, and alters the stored value only as shown below.'}
        {stored &&
          expiryOf(stored) !== expiryOf(original) &&
          ' Its lease or TTL has changed, and stays as it is now.'}
      </Notice>
      {after !== undefined && <Diff before={stored?.value ?? ''} after={after} />}
    </>
  );
}

export function Editor({ store, entry, onClose }: EditorProps): VNode {
  /** What the draft is a change of. */
  const [original, setOriginal] = useState(entry);
  const [draft, setDraft] = useState(() => toDraft(original.value, 'Text'));
  const latest = useRef(draft);
  latest.current = draft;
  useDraft(() => tryValue(latest.current) !== original.value);
  const [syntax] = useState(() =>
    (original.value.length > MAX_LIVE_CHECK_LENGTH ? guessSyntax : syntaxOf)(toText(original.value) ?? ''),
  );
  const shownSyntax = draft.format === 'Text' ? syntax : undefined;
  const isInvalid = useMemo(
    () => shownSyntax && draft.text.length <= MAX_LIVE_CHECK_LENGTH && syntaxError(draft.text, shownSyntax),
    [draft],
  );
  /** The entry that a failed save found in place of the original. Null if the key was deleted. */
  const [stored, setStored] = useState<Entry | null>();
  const hasConflict = stored !== undefined;
  const mine = useMemo(() => (hasConflict ? tryValue(draft) : undefined), [draft, hasConflict]);
  const merged = useMemo(
    () => (stored && mine !== undefined ? mergeValues(original.value, mine, stored.value) : undefined),
    [stored, mine],
  );
  const action = useAction();
  const [editor, setEditor] = useState<EditorHandle>();
  useLayoutEffect(() => editor?.focus(), [editor]);

  const commit = async (value: Bytes, expected: Entry | null, expiry?: Expiry): Promise<void> => {
    if (value !== expected?.value && !(await store.put(original.key, value, expected, expiry))) {
      const found = await store.get(original.key);
      // An earlier attempt may have succeeded although its response was lost.
      if (found?.value !== value) return setStored(found);
    }
    toast.set(value === expected?.value ? 'No changes' : 'Saved');
    const saved = toValue(draft);
    if (tryValue(latest.current) === saved) return onClose();
    // The user has typed on. If the key holds more than the saved text, as after a merge, the next save must merge again.
    const found = await store.get(original.key);
    setOriginal(found?.value === saved ? found : { ...original, value: saved });
    setStored(found?.value === saved ? undefined : found);
  };
  const write: typeof commit = (value, ...rest) =>
    confirmSyntax(original.value, value, () => commit(value, ...rest));
  const save = (): void => action.run(() => write(toValue(draft), original));
  const recreate = async (): Promise<void> => {
    const { lease, ttlSeconds } = original;
    if (!expiryOf(original)) return write(toValue(draft), null);
    if (lease !== undefined && (await readLeases([lease])).length > 0)
      return write(toValue(draft), null, { lease });
    ask({
      title: lease ? 'Create the key without its lease?' : 'Create the key with a new TTL?',
      body: (
        <>
          <p>
            {lease ? 'Its lease has expired or was revoked.' : 'It had a TTL, and may have expired.'} Without
            a TTL the key becomes permanent.
          </p>
          <TtlField initial={ttlSeconds} />
        </>
      ),
      verb: 'Create',
      submit: async (field) => write(toValue(draft), null, readTtl(field)),
    });
  };
  const overwrite = async (current: Entry): Promise<void> => {
    const value = toValue(draft);
    // Overwrite without asking if there is no merge, because the page then already shows everything that would change.
    if (merged === undefined || merged === value) return write(value, current);
    ask({
      title: 'Undo the other change too?',
      body: <Diff before={current.value} after={value} />,
      verb: 'Overwrite',
      isDestructive: true,
      submit: () => write(value, current),
    });
  };
  const convert = (format: Draft['format']): void =>
    action.run(async () => {
      const converted = toDraft(toValue(draft), format);
      if (converted.format !== format)
        throw new Error('This value has control characters or invalid UTF-8. Edit it as hex.');
      setDraft(converted);
    });
  const edit = (text: string): void => {
    latest.current = { ...draft, text };
    setDraft(latest.current);
  };
  const indent = (): void =>
    action.run(async () => {
      const error = syntaxError(draft.text, 'JSON');
      if (error !== undefined) throw new Error(error);
      const bom = draft.text.startsWith('\ufeff') ? '\ufeff' : '';
      edit(bom + textOf(indentJson(draft.text.slice(bom.length))));
    });

  return (
    <div class={`stack padded ${hasConflict ? 'conflict' : ''}`}>
      <KeyWarning entry={original} change="value" />
      {hasConflict && <Conflict original={original} stored={stored} mine={mine} merged={merged} />}
      {/* A new editor for each format, so that undo cannot bring hex digits back as text. */}
      <CodeEditor
        key={draft.format}
        text={draft.text}
        syntax={shownSyntax}
        onChange={edit}
        onSubmit={() => hasConflict || save()}
        onReady={setEditor}
      />
      <ActionError error={action.error} />
      <div class="row spread">
        <div class="row">
          <Choice options={['Text', 'Hex']} value={draft.format} onChange={convert} />
          {draft.format === 'Text' && draft.source.includes('\r\n') && <Badge>CRLF is kept</Badge>}
          {editor && (
            <Button kind="quiet" icon="search" onClick={editor.openSearch}>
              Find
            </Button>
          )}
          {isInvalid && <Badge tone="warn">Not valid {syntax}</Badge>}
          {shownSyntax === 'JSON' && !isInvalid && (
            <Button kind="quiet" onClick={indent}>
              Indent JSON
            </Button>
          )}
        </div>
        {/* New buttons for each conflict, so that a repeated key press cannot confirm what the user has not seen. */}
        <div class="row" key={stored === null ? 'deleted' : stored?.modified}>
          <Button disabled={action.isBusy} onClick={onClose}>
            Discard
          </Button>
          {!hasConflict && (
            <Button kind="primary" disabled={action.isBusy} onClick={save}>
              Save
            </Button>
          )}
          {hasConflict && (
            <Button
              kind="danger"
              disabled={action.isBusy}
              onClick={() => action.run(() => (stored ? overwrite(stored) : recreate()))}
            >
              {stored ? 'Overwrite with mine' : 'Create it again'}
            </Button>
          )}
          {stored && merged !== undefined && (
            <Button
              kind="primary"
              disabled={action.isBusy}
              onClick={() => action.run(() => write(merged, stored))}
            >
              Merge and save
            </Button>
          )}
        </div>
      </div>
    </div>
  );
}
