// Replaces sync-thread-source.js with the sync thread's bundled code as a string. A file could be left behind by an application's
// bundler, and the text of a function would call the helpers that minifiers and coverage tools add outside it.
import { dirname, join } from 'node:path';
import { build } from 'esbuild';

export const inlineThread = {
  name: 'inline-thread',
  setup({ onLoad, initialOptions: { target } }) {
    onLoad({ filter: /[\\/]sync-thread-source\.js$/ }, async ({ path }) => {
      const { outputFiles } = await build({
        absWorkingDir: dirname(path),
        entryPoints: [join(dirname(path), 'sync-thread-main.js')],
        bundle: true,
        format: 'cjs',
        platform: 'node',
        target,
        write: false,
      });
      // A template keeps the lines readable in dist/.
      return {
        contents: `export const SYNC_THREAD_SOURCE = \`${outputFiles[0].text.replace(/[\\`$]/g, '\\$&')}\`;`,
      };
    });
  },
};
