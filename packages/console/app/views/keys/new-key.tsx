// Creating a key, or a v2 directory.
import { type Bytes, escapeBytes, fromText, unescapeBytes } from '@quorate/admin';
import type { KeyStore } from '../../api/key-store.ts';
import { putDirectory } from '../../api/v2-store.ts';
import { ValueField } from '../../editor/code-editor.tsx';
import { link } from '../../state.ts';
import { Field } from '../../ui/controls.tsx';
import { ask } from '../../ui/dialog.tsx';
import { confirmNewValue } from './confirm-syntax.tsx';
import { confirmNewKey } from './recipe-warning.tsx';
import { readTtl, TtlField } from './ttl.tsx';

export function askForKey(store: KeyStore, prefix: Bytes): void {
  const { api } = store;
  const keyOf = (text: string): Bytes => unescapeBytes(api === 'v2' ? text.replace(/^\/?/, '/') : text);
  const isDirectory = (key: Bytes): boolean => api === 'v2' && key.endsWith('/');
  ask({
    title: `New ${api} key`,
    body: (
      <>
        <Field label="Key" name="key" initial={escapeBytes(prefix)} isPrefix />
        {api === 'v2' && <p class="muted">To create a directory, end its name with a slash.</p>}
        <ValueField />
        <TtlField />
      </>
    ),
    verb: 'Create',
    async check(field, { signal }) {
      const key = keyOf(field('key'));
      if (isDirectory(key) && field('value') !== '')
        throw new Error('A name that ends with a slash is a directory, which cannot have a value.');
      confirmNewValue(fromText(field('value')));
      if (api === 'v3') await confirmNewKey(key, signal);
    },
    async submit(field, { go }) {
      const [key, expiry] = [keyOf(field('key')), readTtl(field)];
      if (isDirectory(key)) {
        if (!(await putDirectory(key, 'create', expiry))) throw new Error('This name is already in use.');
        return go(link('keys', api, { prefix: key }));
      }
      if (!(await store.put(key, fromText(field('value')), null, expiry)))
        throw new Error('This key already exists. Open it to change its value.');
      go(link('keys', api, { key }));
    },
  });
}
