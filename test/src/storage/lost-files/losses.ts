// Images of a `member` directory, and every way to delete, empty or revert one or two of its parts.
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The contents of each file, by its path in `member`. */
export type Image = ReadonlyMap<string, Buffer>;

export interface Loss {
  readonly name: string;
  readonly image: Image;
}

export const STORE = 'snap/db.lmdb/data.mdb';
const EMPTY = Buffer.alloc(0);
const ZEROS = Buffer.alloc(4096);

export function readImage(dataDir: string): Image {
  const image = new Map<string, Buffer>();
  for (const name of readdirSync(join(dataDir, 'member'), { recursive: true, encoding: 'utf8' }).sort()) {
    const path = join(dataDir, 'member', name);
    if (/lock|reserve|\.tmp$/.test(name) || !statSync(path).isFile()) continue;
    const bytes = readFileSync(path);
    const unused = name.endsWith('.wal') ? bytes.indexOf(ZEROS) : -1;
    image.set(name, unused < 0 ? bytes : Buffer.from(bytes.subarray(0, unused + ZEROS.length)));
  }
  return image;
}

export function writeImage(dataDir: string, image: Image): void {
  rmSync(dataDir, { recursive: true, force: true });
  for (const [name, bytes] of image) {
    const path = join(dataDir, 'member', name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, bytes);
  }
}

export const filesOf = (image: Image, suffix: string): string[] =>
  [...image.keys()].filter((name) => name.endsWith(suffix));

/** Losses that leave the same files are listed once. */
export function lossesOf(now: Image, earlier: Image): Loss[] {
  const names = [...new Set([...now.keys(), ...earlier.keys()])];
  const parts = {
    'member/snap': names.filter((name) => name.startsWith('snap/')),
    'the WAL': names.filter((name) => name.startsWith('wal/')),
    'the store': [STORE],
    'the .snap files': names.filter((name) => name.endsWith('.snap')),
    'the newest .snap file': filesOf(now, '.snap').slice(-1),
    'the first segment': filesOf(now, '.wal').slice(0, 1),
    'the last segment': filesOf(now, '.wal').slice(-1),
    'the side files': names.filter((name) => !name.includes('/')),
  };
  const actions: Record<string, (name: string) => Buffer | undefined> = {
    delete: () => undefined,
    empty: (name) => now.get(name) && EMPTY,
    revert: (name) => (earlier.get(name)?.equals(now.get(name) ?? EMPTY) ? now : earlier).get(name),
  };
  const steps = Object.entries(parts).flatMap(([part, files]) =>
    Object.entries(actions).map(([verb, action]) => ({ name: `${verb} ${part}`, files, action })),
  );
  const pairs = steps.flatMap((first, at) => steps.slice(at + 1).map((second) => [first, second]));
  const losses: Loss[] = [{ name: 'lose nothing', image: now }];
  for (const chosen of [...steps.map((step) => [step]), ...pairs]) {
    const image = new Map(now);
    for (const { files, action } of chosen) {
      for (const name of files) {
        const bytes = action(name);
        if (bytes === undefined) image.delete(name);
        else image.set(name, bytes);
      }
    }
    if (losses.some((other) => names.every((name) => other.image.get(name) === image.get(name)))) continue;
    losses.push({ name: chosen.map(({ name }) => name).join(' and '), image });
  }
  return losses;
}
