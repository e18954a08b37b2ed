// Edits a value by compare-and-swap. On a conflict the draft stays, next to what the other writer stored.
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type Bytes, fromHex, fromText, toEditableText, toHex } from '../../../src/model/bytes.ts';
import { isJson } from '../../../src/model/json.ts';
import type { Entry, KeyStore } from '../../api/key-store.ts';
import { useAction } from '../../hooks.ts';
import { hasDraft } from '../../state.ts';
import { Button, Choice } from '../../ui/controls.tsx';
import { ActionError, toast } from '../../ui/dialog.tsx';
import { Badge, Notice } from '../../ui/layout.tsx';
import { Diff, formatsOf, indented } from './value.tsx';

interface EditorProps {
  readonly store: KeyStore;
  /** The key as it was when editing began. */
  readonly original: Entry;
  readonly onClose: () => void;
}

interface Draft {
  readonly format: 'Text' | 'Hex';
  readonly text: string;
}

function toDraft(value: Bytes, preferred: Draft['format']): Draft {
  const text = preferred === 'Text' ? toEditableText(value) : undefined;
  return text === undefined ? { format: 'Hex', text: toHex(value) } : { format: 'Text', text };
}

const toValue = ({ format, text }: Draft): Bytes => (format === 'Hex' ? fromHex(text) : fromText(text));

export function Editor({ store, original, onClose }: EditorProps): VNode {
  const [draft, setDraft] = useState(() => toDraft(original.value, 'Text'));
  const [wasJson] = useState(() => formatsOf(original.value)[0] === 'JSON');
  const [conflict, setConflict] = useState<{ readonly stored: Entry | null; readonly mine: Bytes }>();
  const action = useAction();
  const area = useRef<HTMLTextAreaElement>(null);
  useLayoutEffect(() => {
    area.current?.focus();
    return () => hasDraft.set(false);
  }, []);

  const save = (expected: Entry | null): void =>
    action.run(async () => {
      const mine = toValue(draft);
      if (!(await store.put(original.key, mine, expected)))
        return setConflict({ stored: await store.get(original.key), mine });
      toast.set('Saved');
      onClose();
    });
  const convert = (format: Draft['format']): void =>
    action.run(async () => {
      const converted = toDraft(toValue(draft), format);
      if (converted.format !== format)
        throw new Error('This value has control characters or invalid UTF-8. Edit it as hex.');
      setDraft(converted);
    });
  const edit = (text: string): void => {
    hasDraft.set(true);
    setDraft({ ...draft, text });
  };

  return (
    <div class="stack padded">
      {conflict && (
        <>
          <Notice
            tone="warn"
            title={`Conflict: this key was ${conflict.stored ? 'changed' : 'deleted'} while you were editing`}
          >
            Nothing was saved. The stored value (-) is compared with yours (+) below.
          </Notice>
          <Diff before={conflict.stored?.value ?? ''} after={conflict.mine} />
        </>
      )}
      <textarea
        ref={area}
        aria-label="Value"
        rows={conflict ? 6 : 14}
        spellcheck={false}
        value={draft.text}
        onInput={(event) => edit(event.currentTarget.value)}
        onKeyDown={(event) => event.key === 'Enter' && (event.ctrlKey || event.metaKey) && save(original)}
      />
      <ActionError error={action.error} />
      <div class="row">
        <Choice options={['Text', 'Hex']} value={draft.format} onChange={convert} />
        <span class="grow">
          {wasJson &&
            draft.format === 'Text' &&
            (isJson(draft.text) ? (
              <Button kind="quiet" onClick={() => edit(indented(toValue(draft)))}>
                Indent JSON
              </Button>
            ) : (
              <Badge tone="warn">Not valid JSON</Badge>
            ))}
        </span>
        <Button onClick={onClose}>Discard</Button>
        <Button
          key={Boolean(conflict)}
          kind={conflict ? 'danger' : 'primary'}
          disabled={action.isBusy}
          onClick={() => save(conflict ? conflict.stored : original)}
        >
          {conflict ? 'Overwrite with mine' : 'Save'}
        </Button>
      </div>
    </div>
  );
}
