// Commands, checksums and reproducible tarballs for the release.
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

/** The date that npm gives its files. Some tools take 1970 for a missing date. */
const FILE_DATE = '1985-10-26 08:15:00Z';

/** @throws Error with the command's error output */
export function run(file, args, cwd, variables) {
  const env = { ...process.env, LC_ALL: 'C', TAR_OPTIONS: undefined, ...variables };
  return promisify(execFile)(file, args, { cwd, env, maxBuffer: 2 ** 26 });
}

export const digest = (algorithm, file, encoding) =>
  createHash(algorithm).update(readFileSync(file)).digest(encoding);

/** Writes a gzipped tarball that unpacks to a folder with the name of `directory`. Its bytes depend on the zlib of `node`. */
export function pack(directory, file, node) {
  const order = ['--format=gnu', '--sort=name', '--hard-dereference'];
  const metadata = [
    `--mtime=${FILE_DATE}`,
    '--owner=0',
    '--group=0',
    '--numeric-owner',
    '--mode=a=rX,u+w,a-st',
  ];
  const output = ['--use-compress-program="$NODE" "$COMPRESSOR"', `--file=${file}`];
  const variables = { NODE: node, COMPRESSOR: fileURLToPath(new URL('gzip.mjs', import.meta.url)) };
  return run(
    'tar',
    ['--create', ...order, ...metadata, ...output, basename(directory)],
    dirname(directory),
    variables,
  );
}
