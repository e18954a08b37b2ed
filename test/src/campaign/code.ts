// Names the product's code that a program runs, so that what was found out about it is known to hold for the code of today.
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build, transform } from 'esbuild';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
/** Addons are loaded as they are: the lock file names them. */
const ADDONS = ['lmdb'];
/** What asks and judges is not what is asked and judged. */
const NOT_THE_PRODUCT = /^(?:test|packages\/simulator)\//;

/**
 * Equal for two checkouts in which these programs run the same code of the product and of its libraries. Comments, layout,
 * types and files that nothing is used of do not count.
 * @param programs built files, as paths from the root of the checkout
 */
export async function codeOf(programs: readonly string[], root = ROOT): Promise<string> {
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: [...programs],
    outdir: 'unused',
    write: false,
    bundle: true,
    metafile: true,
    format: 'esm',
    platform: 'node',
    external: ADDONS,
    logLevel: 'error',
  });
  const used = new Set<string>();
  for (const { inputs } of Object.values(metafile.outputs))
    for (const [path, { bytesInOutput }] of Object.entries(inputs))
      if (bytesInOutput > 0 && !NOT_THE_PRODUCT.test(path)) used.add(path);
  const texts = await Promise.all([...used].sort().map((path) => withoutComments(join(root, path))));
  return createHash('sha256').update(texts.join('\n')).digest('hex').slice(0, 16);
}

async function withoutComments(path: string): Promise<string> {
  const text = await readFile(path, 'utf8');
  if (path.endsWith('.json')) return text;
  const { code } = await transform(text, { minifyWhitespace: true, legalComments: 'none' });
  return code;
}
