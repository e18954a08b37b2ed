// Copying, renaming and deleting a key, and changing its TTL. Each fails if the key has changed since its dialog opened.
import { escapeBytes, hexId, recognizeKubernetes, unescapeBytes } from '@quorate/admin';
import { consequenceOf } from '../../../src/model/consequences.ts';
import type { Entry, KeyStore } from '../../api/key-store.ts';
import { copyKey } from '../../api/v3-store.ts';
import { link } from '../../state.ts';
import { Field } from '../../ui/controls.tsx';
import { ask, toast } from '../../ui/dialog.tsx';
import { confirmNewKey, KeyWarning } from './recipe-warning.tsx';
import { readTtl, TtlField } from './ttl.tsx';

const CHANGED = 'The key has changed. Nothing was saved; cancel and review it.';

export function askToCopy(entry: Entry, verb: 'Copy' | 'Rename'): void {
  const deletesSource = verb === 'Rename';
  ask({
    title: `${verb} this key`,
    body: (
      <>
        {deletesSource && <KeyWarning entry={entry} change="rename" />}
        <Field label="New key" name="key" initial={escapeBytes(entry.key)} />
        <p class="muted">
          The history stays with the old name.
          {recognizeKubernetes(entry.value) &&
            ' Kubernetes ties an object to its key, and may be unable to use it under another.'}
          {entry.lease &&
            ` The new key is attached to the same lease, ${hexId(entry.lease)}, and expires with it.`}
        </p>
      </>
    ),
    verb,
    async check(field, { signal }) {
      const key = unescapeBytes(field('key'));
      if (key === entry.key) throw new Error('Enter a name that differs from the current one.');
      await confirmNewKey(key, signal);
    },
    async submit(field, { go }) {
      const key = unescapeBytes(field('key'));
      const outcome = await copyKey(entry, key, { deletesSource });
      if (outcome === 'changed') throw new Error(CHANGED);
      if (outcome === 'exists') throw new Error('A key with this name already exists. Nothing was saved.');
      toast.set(`${deletesSource ? 'Renamed' : 'Copied'} to ${escapeBytes(key)}`);
      go(link('keys', 'v3', { key }));
    },
  });
}

export function askForTtl(store: KeyStore, entry: Entry): void {
  ask({
    title: 'Change the TTL',
    body: (
      <>
        <KeyWarning entry={entry} change="ttl" />
        <TtlField initial={entry.ttlSeconds} />
        <p class="muted">
          The time starts now. Without a TTL the key is permanent.
          {entry.lease &&
            ` The key leaves the lease ${hexId(entry.lease)}, whose owner can then no longer renew or release it. Other keys on that lease are not affected.`}
        </p>
      </>
    ),
    verb: 'Change TTL',
    isDestructive: consequenceOf(entry, 'ttl') !== undefined,
    async submit(field) {
      const expiry = readTtl(field);
      if (!(await store.put(entry.key, entry.value, entry, expiry ?? 'never'))) throw new Error(CHANGED);
      toast.set(expiry ? 'Changed the TTL' : 'The key is permanent');
    },
  });
}

/** @param next the page to open afterwards */
export function askToDelete(store: KeyStore, entry: Entry, next?: string): void {
  ask({
    title: 'Delete this key?',
    body: (
      <>
        <p>
          <code>{escapeBytes(entry.key)}</code>
        </p>
        <KeyWarning entry={entry} change="delete" />
      </>
    ),
    verb: 'Delete',
    isDestructive: true,
    async submit(_, { go }) {
      if (!(await store.remove(entry)))
        throw new Error('The key has changed. Nothing was deleted; cancel and review it.');
      toast.set(`Deleted ${escapeBytes(entry.key)}`);
      if (next !== undefined) go(next);
    },
  });
}
