// The editor in the console's colors. Style sheets do not reach into its shadow root, but their variables do.
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import type { Extension } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { tags } from '@lezer/highlight';

const LINE = '1px solid var(--line)';
const tint = (color: string, percent: number): { backgroundColor: string } => ({
  backgroundColor: `color-mix(in srgb, var(--${color}) ${percent}%, transparent)`,
});

export const theme: Extension = [
  EditorView.theme({
    '&': { height: '100%' },
    '&.cm-focused': { outline: 'none' },
    '.cm-scroller': { font: '12.5px / 1.7 var(--mono)' },
    '.cm-content': { padding: '10px 0', caretColor: 'var(--text)' },
    '.cm-gutters': { borderColor: 'var(--line)', background: 'var(--inset)', color: 'var(--muted)' },
    '.cm-lineNumbers .cm-gutterElement': { paddingLeft: '10px' },
    '.cm-foldGutter span': { padding: '0 5px' },
    '.cm-foldPlaceholder': {
      padding: '0 6px',
      border: LINE,
      background: 'var(--hover)',
      color: 'var(--muted)',
    },
    '&.cm-focused .cm-matchingBracket': tint('accent', 22),
    '.cm-specialChar': { color: 'var(--bad)' },
    '.cm-searchMatch': tint('warn', 22),
    '.cm-searchMatch-selected': tint('warn', 45),
    '.cm-panels': { background: 'var(--inset)', color: 'inherit' },
    '.cm-panels-top': { borderBottom: LINE },
    '.cm-panel.cm-search': { padding: '6px 28px 6px 8px' },
    '.cm-panel.cm-search label': {
      display: 'inline-flex',
      alignItems: 'center',
      fontSize: '12.5px',
      verticalAlign: 'middle',
    },
    '.cm-panel.cm-search [name=close]': {
      top: '6px',
      right: '10px',
      color: 'var(--muted)',
      fontSize: '18px',
      cursor: 'pointer',
    },
    '.cm-textfield, .cm-button, .cm-button:active': {
      padding: '3px 9px',
      border: LINE,
      borderRadius: '6px',
      background: 'var(--surface)',
      color: 'inherit',
      font: 'inherit',
      fontSize: '12.5px',
    },
    // Hide the button that selects all matches. It needs multiple selections, which are disabled.
    '.cm-button[name=select]': { display: 'none' },
    '.cm-button::first-letter': { textTransform: 'uppercase' },
    '.cm-panel :focus-visible': { outline: '2px solid var(--accent)', outlineOffset: '-1px' },
  }),
  syntaxHighlighting(
    HighlightStyle.define([
      { tag: tags.propertyName, color: 'var(--accent)' },
      { tag: [tags.string, tags.content], color: 'var(--good)' },
      { tag: [tags.number, tags.bool, tags.null, tags.labelName, tags.typeName], color: 'var(--warn)' },
      { tag: [tags.punctuation, tags.comment, tags.meta], color: 'var(--muted)' },
    ]),
  ),
];
