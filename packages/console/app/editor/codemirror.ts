// CodeMirror, which is downloaded when the first editor opens.
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { json } from '@codemirror/lang-json';
import { yaml } from '@codemirror/lang-yaml';
import { bracketMatching, foldGutter, foldKeymap, indentOnInput } from '@codemirror/language';
import { openSearchPanel, search, searchKeymap } from '@codemirror/search';
import { Compartment, type Extension } from '@codemirror/state';
import { EditorView, highlightSpecialChars, keymap, lineNumbers } from '@codemirror/view';
import type { Syntax } from '../../src/model/syntax.ts';
import { theme } from './theme.ts';
import { keepWhitespace } from './whitespace.ts';

export interface EditorOptions {
  readonly text: string;
  readonly onChange: (text: string) => void;
  readonly onSubmit: () => void;
}

export interface EditorHandle {
  /** Does nothing if the editor has this text. */
  setText(text: string): void;
  setSyntax(syntax: Syntax | undefined): void;
  focus(): void;
  openSearch(): void;
  destroy(): void;
}

const LANGUAGES: Readonly<Record<Syntax, Extension>> = { JSON: json(), YAML: yaml() };

/**
 * Replaces the selection with typed text directly. Chromium would copy the old text's color into a style attribute, which the
 * content security policy forbids.
 */
function typeOverSelection({ inputType, data }: InputEvent, view: EditorView): boolean {
  if (inputType !== 'insertText' || data === null || view.state.selection.main.empty) return false;
  view.dispatch(view.state.replaceSelection(data), { userEvent: 'input.type', scrollIntoView: true });
  return true;
}

export function createEditor(host: HTMLElement, { text, onChange, onSubmit }: EditorOptions): EditorHandle {
  const language = new Compartment();
  const submit = (): boolean => {
    onSubmit();
    return true;
  };
  // In a document CodeMirror adds a <style> element, which the content security policy forbids. In a shadow root it uses a
  // constructed style sheet.
  const root = host.attachShadow({ mode: 'open' });
  const view = new EditorView({
    root,
    parent: root,
    doc: text,
    selection: { anchor: text.startsWith('\ufeff') ? 1 : 0 },
    extensions: [
      language.of([]),
      theme,
      lineNumbers(),
      foldGutter(),
      history(),
      highlightSpecialChars(),
      bracketMatching(),
      indentOnInput(),
      keepWhitespace,
      search({ top: true }),
      keymap.of([
        { key: 'Mod-Enter', run: submit },
        ...searchKeymap,
        ...defaultKeymap,
        ...historyKeymap,
        ...foldKeymap,
      ]),
      EditorView.domEventHandlers({ beforeinput: typeOverSelection }),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ 'aria-label': 'Value' }),
      EditorView.updateListener.of(({ docChanged, state }) => docChanged && onChange(state.doc.toString())),
    ],
  });
  return {
    setText(insert) {
      if (insert !== view.state.doc.toString())
        view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert } });
    },
    setSyntax: (syntax) => view.dispatch({ effects: language.reconfigure(syntax ? LANGUAGES[syntax] : []) }),
    focus: () => view.focus(),
    openSearch: () => openSearchPanel(view),
    destroy: () => view.destroy(),
  };
}
