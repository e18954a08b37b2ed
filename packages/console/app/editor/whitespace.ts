// CodeMirror's indentation rewrites all white space as spaces, and counts a byte order mark as white space. In a value with tabs
// or a mark, a new line therefore copies the indentation of the line above, and nothing is reindented.
import { indentService, indentUnit } from '@codemirror/language';
import { EditorState, type Extension, Facet, Prec } from '@codemirror/state';
import { type EditorView, keymap } from '@codemirror/view';

const isVerbatim = Facet.define<boolean, boolean>({ combine: (values) => values.includes(true) });

function insertLine(view: EditorView): boolean {
  const { state } = view;
  if (!state.facet(isVerbatim)) return false;
  const { from } = state.selection.main;
  const [, indentation] = /^\ufeff?([ \t]*)/.exec(state.sliceDoc(state.doc.lineAt(from).from, from))!;
  view.dispatch(state.replaceSelection(`\n${indentation}`), { userEvent: 'input', scrollIntoView: true });
  return true;
}

/** Text that is typed at the start goes after the byte order mark. Selecting the mark or pressing Backspace still removes it. */
const cursorAfterMark = EditorState.transactionFilter.of((transaction) =>
  transaction.newSelection.main.to === 0 && transaction.newDoc.sliceString(0, 1) === '\ufeff'
    ? [transaction, { selection: { anchor: 1 }, sequential: true }]
    : transaction,
);

export const keepWhitespace: Extension = [
  isVerbatim.compute(['doc'], ({ doc }) => /[\t\ufeff]/.test(doc.toString())),
  indentUnit.compute(['doc'], ({ doc }) => (/^\t/m.test(doc.toString()) ? '\t' : '  ')),
  indentService.of(({ state }) => (state.facet(isVerbatim) ? null : undefined)),
  Prec.high(keymap.of([{ key: 'Enter', run: insertLine, shift: insertLine }])),
  cursorAfterMark,
];
