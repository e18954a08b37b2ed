// The editor as a component.
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { guessSyntax, type Syntax } from '../../src/model/syntax.ts';
import { lazyModule } from '../hooks.ts';
import type { EditorHandle, EditorOptions } from './codemirror.ts';

const useCodeMirror = lazyModule('editor', () => import('./codemirror.ts'));

interface CodeEditorProps extends EditorOptions {
  /** Default: what the text looks like. */
  readonly syntax?: Syntax | undefined;
  readonly onReady?: (editor: EditorHandle) => void;
}

export function CodeEditor(props: CodeEditorProps): VNode {
  const { text, syntax = guessSyntax(text) } = props;
  const { data: library, error } = useCodeMirror();
  const host = useRef<HTMLDivElement>(null);
  const latest = useRef(props);
  latest.current = props;
  const [editor, setEditor] = useState<EditorHandle>();
  useLayoutEffect(() => {
    if (library === undefined) return;
    const created = library.createEditor(host.current!, {
      text,
      onChange: (changed) => latest.current.onChange(changed),
      onSubmit: () => latest.current.onSubmit(),
    });
    setEditor(created);
    props.onReady?.(created);
    return created.destroy;
  }, [library]);
  useLayoutEffect(() => editor?.setText(text), [editor, text]);
  useLayoutEffect(() => editor?.setSyntax(syntax), [editor, syntax]);
  // Fall back to a plain text area, so that keys can still be written. The editor's download fails if the member that served the
  // page is gone.
  if (error !== undefined)
    return (
      <textarea
        class="editor"
        aria-label="Value"
        spellcheck={false}
        value={text}
        onInput={(event) => props.onChange(event.currentTarget.value)}
        onKeyDown={({ key, ctrlKey, metaKey }) => key === 'Enter' && (ctrlKey || metaKey) && props.onSubmit()}
      />
    );
  return <div class="editor" ref={host} />;
}

/** The field `value` of a form. */
export function ValueField(): VNode {
  const [text, setText] = useState('');
  const input = useRef<HTMLInputElement>(null);
  return (
    <div class="field">
      Value
      <CodeEditor text={text} onChange={setText} onSubmit={() => input.current?.form?.requestSubmit()} />
      <input ref={input} type="hidden" name="value" value={text} />
    </div>
  );
}
