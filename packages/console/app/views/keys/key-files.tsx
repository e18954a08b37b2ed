// Export and import, with the files of `etcdctl export` and `etcdctl apply`.
import {
  type Bytes,
  escapeBytes,
  type KeyFileFormat,
  MAX_KEY_FILE_BYTES,
  planApply,
  plural,
  readKeyFile,
  readPrefix,
  writeKeyFile,
} from '@quorate/admin';
import { openKeySpace } from '../../api/key-space.ts';
import { Checkbox, Field, Select } from '../../ui/controls.tsx';
import { ask, toast } from '../../ui/dialog.tsx';
import { download } from '../../ui/download.ts';
import { reviewEdits } from './review.tsx';

const MAX_STEM_LENGTH = 60;

export const describePrefix = (prefix: Bytes) =>
  prefix === '' ? (
    'all keys'
  ) : (
    <>
      the keys under <code>{escapeBytes(prefix)}</code>
    </>
  );

export function askToExport(prefix: Bytes): void {
  ask({
    title: 'Export keys',
    body: (
      <>
        <p>The file holds {describePrefix(prefix)} at one revision. Keys with a lease are left out.</p>
        <Select
          label="Format"
          name="format"
          options={[
            ['yaml', 'YAML'],
            ['json', 'JSON'],
          ]}
        />
        <Field label="Revision" name="revision" placeholder="Newest" optional />
      </>
    ),
    verb: 'Export',
    isReadOnly: true,
    async submit(field, { signal }) {
      const [format, revision] = [field('format') as KeyFileFormat, field('revision').trim()];
      if (!/^\d{0,15}$/.test(revision)) throw new Error('The revision must be a positive whole number.');
      const state = await readPrefix(openKeySpace(signal), prefix, Number(revision));
      const keys = [...state.keys.values()].filter(({ isLeased }) => !isLeased);
      const stem = prefix.match(/\w+/g)?.join('-').slice(0, MAX_STEM_LENGTH) ?? 'keys';
      download([...writeKeyFile(prefix, keys, format)], stem, format);
      const leased = state.keys.size - keys.length;
      const omitted = leased > 0 ? `; left out ${plural(leased, 'leased key')}` : '';
      toast.set(`Exported ${plural(keys.length, 'key')} at revision ${state.revision}${omitted}`);
    },
  });
}

export function askToImport(): void {
  ask({
    title: 'Import keys',
    body: (
      <>
        <p>
          Choose a YAML or JSON file from Export or <code>etcdctl export</code>. You review the changes before
          anything is written.
        </p>
        <label class="field">
          File
          <input type="file" name="file" required />
        </label>
        <Checkbox name="prune">Delete the keys under the file's prefix that it does not list</Checkbox>
      </>
    ),
    verb: 'Review changes',
    isReadOnly: true,
    async submit(field, { data, signal }) {
      const upload = data.get('file') as File;
      // Pass bytes, because the parser detects the encoding. Read one byte beyond the limit, so that it can report an oversized
      // file.
      const file = readKeyFile(new Uint8Array(await upload.slice(0, MAX_KEY_FILE_BYTES + 1).arrayBuffer()), {
        name: upload.name,
      });
      const prune = field('prune') !== '';
      if (file === undefined || (prune && file.values.size === 0))
        throw new Error('The file is empty, so nothing was changed.');
      const notes = <p class="muted">The file is compared with {describePrefix(file.prefix)}.</p>;
      await reviewEdits(
        {
          title: `Import ${upload.name}`,
          plan: async (space) => ({
            edits: planApply(file, await readPrefix(space, file.prefix), { prune }),
            notes,
          }),
        },
        signal,
      );
    },
  });
}
