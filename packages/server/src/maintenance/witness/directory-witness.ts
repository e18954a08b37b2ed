// A witness in a directory that the members share, with a compare-and-swap that needs no lock and no clock. An object looks like this:
//
//   NAME/7-9f3c.data      the bytes of the version 7-9f3c, which never change
//   NAME/7-9f3c/current   an empty file, the pointer. The object has one, and it marks the current version.
//
// A write prepares 8-51ab.data and the empty folder 8-51ab, and then renames the pointer from 7-9f3c into that folder. The rename fails
// if another write has moved the pointer. Versions are unique, so it never returns to an old one, whatever has been cleaned up.
//
// SMB and Windows rename a file by its handle, so a rival that opened the pointer earlier can still move it on to its own folder, 8-e207.
// Therefore a write removes the other folders up to its own number, which makes such a rename fail, and reports success only if it
// still has the pointer after that. The same step cleans up after earlier writes and crashes.
import { randomBytes } from 'node:crypto';
import { createReadStream, type Stats } from 'node:fs';
import { mkdir, readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { nodeDisk, rename, rm, rmdir, syncDirectoryAsync, unlink } from '@quorate/host';
import type { StoredObject, WitnessStore } from '../../contracts/witness-store.ts';
import { DIRECTORY_READ_ATTEMPTS, MAX_WITNESS_OBJECT_BYTES } from './limits.ts';
import { MountedBucketCheck } from './mounted-bucket.ts';
import { shareLike } from './shared-rights.ts';

const POINTER = 'current';
const VERSION = /^\d{1,15}-[0-9a-f]{32}$/;

export class DirectoryWitness implements WitnessStore {
  readonly #root: string;
  readonly #bucketCheck: MountedBucketCheck;
  #isBusy = false;
  #isClosed = false;

  /** @param root is never created, because its absence may mean that a volume is not mounted */
  constructor(root: string) {
    this.#root = root;
    this.#bucketCheck = new MountedBucketCheck(root);
  }

  read(name: string): Promise<StoredObject | undefined> {
    return this.#call(async (rights) => {
      if (!(await this.#exists(name))) return undefined;
      const object = join(this.#root, name);
      for (let attempt = 0; attempt < DIRECTORY_READ_ATTEMPTS; attempt++) {
        const found = await readCurrent(object).catch(ignore('ENOENT'));
        if (found === undefined) continue;
        // Only an entry's owner can share it, and 0.10 did not. The directory's rights may also have been widened since.
        await shareLike(rights, object);
        await shareVersion(rights, object, found.version);
        return found;
      }
      throw new Error(`found no current version of ${name}: it is being replaced, or its files are damaged`);
    });
  }

  write(name: string, bytes: Uint8Array, version: string | undefined): Promise<string | undefined> {
    return this.#call(async (rights) => {
      if ((await this.#exists(name)) !== (version !== undefined)) return undefined;
      const written = await (version === undefined
        ? this.#create(rights, name, bytes)
        : replace(rights, join(this.#root, name), bytes, version));
      // After a replacement too, because the object's creator may have crashed before this step.
      if (written !== undefined) await sync(this.#root);
      return written;
    });
  }

  close(): void {
    this.#isClosed = true;
  }

  /** A call to a hung file system cannot be cancelled, and holds a thread of the pool that the WAL needs. So only one may run. */
  async #call<T>(run: (rights: Stats) => Promise<T>): Promise<T> {
    if (this.#isClosed) throw new Error('the witness store is closed');
    if (this.#isBusy)
      throw new Error(`witness directory ${this.#root}: an earlier operation has not finished`);
    this.#isBusy = true;
    try {
      const rights = await stat(this.#root).catch(explainMissing);
      await this.#bucketCheck.run();
      return await run(rights);
    } catch (error) {
      throw new Error(`witness directory ${this.#root}: ${(error as Error).message}`);
    } finally {
      this.#isBusy = false;
    }
  }

  /** Lists the directory, because an NFS client checks its cache for a listing, but not for the lookup of a missing name. */
  async #exists(name: string): Promise<boolean> {
    return (await readdir(this.#root).catch(explainMissing)).includes(name);
  }

  /** Renames a complete object into place, which fails if a folder with any contents is there. */
  async #create(rights: Stats, name: string, bytes: Uint8Array): Promise<string | undefined> {
    const version = newVersion(1);
    const draft = join(this.#root, `_${version}`);
    try {
      await mkdir(draft);
      await shareLike(rights, draft);
      await prepare(rights, draft, version, bytes);
      await writeFile(join(draft, version, POINTER), '', { flush: true });
      await sync(join(draft, version));
      return await rename(draft, join(this.#root, name)).then(
        () => version,
        // File systems differ in their error for an existing target.
        async (error: unknown) => ((await this.#exists(name)) ? undefined : Promise.reject(error)),
      );
    } finally {
      await rm(draft, { recursive: true, force: true }).catch(() => {});
    }
  }
}

/** @returns undefined if the pointer was not found, which a concurrent write can cause */
async function readCurrent(object: string): Promise<StoredObject | undefined> {
  const versions = (await readdir(object)).filter((entry) => VERSION.test(entry));
  let denial: unknown;
  // Another user's new folder may not be shared yet, or never if its writer has crashed. It matters only if it has the pointer.
  const skipDenied = (error: unknown): void => {
    ignore('EACCES')(error);
    denial = error;
  };
  for (const version of versions.sort((a, b) => numberOf(b) - numberOf(a))) {
    if (!(await hasPointer(object, version).catch(skipDenied))) continue;
    const stream = createReadStream(join(object, `${version}.data`), { end: MAX_WITNESS_OBJECT_BYTES });
    const bytes = Buffer.concat(await stream.toArray());
    return { bytes: bytes.length > MAX_WITNESS_OBJECT_BYTES ? Buffer.alloc(0) : bytes, version };
  }
  if (denial !== undefined) throw denial;
  return undefined;
}

async function replace(
  rights: Stats,
  object: string,
  bytes: Uint8Array,
  expected: string,
): Promise<string | undefined> {
  if (!VERSION.test(expected)) return undefined;
  const version = newVersion(numberOf(expected) + 1);
  try {
    await prepare(rights, object, version, bytes);
    await rename(join(object, expected, POINTER), join(object, version, POINTER));
  } catch (error) {
    // NFS can report an error for a rename that it has applied. The folder is then not empty, so this rejects and the data stays.
    await rmdir(join(object, version)).catch(ignore('ENOENT'));
    await unlink(join(object, `${version}.data`)).catch(() => {});
    return ignore('ENOENT')(error);
  }
  const outdated = (await readdir(object)).filter(
    (entry) =>
      !entry.startsWith(version) &&
      VERSION.test(entry.replace(/\.data$/, '')) &&
      numberOf(entry) <= numberOf(version),
  );
  for (const folder of outdated.filter((entry) => VERSION.test(entry)))
    await rmdir(join(object, folder)).catch(ignore('ENOENT', 'ENOTEMPTY'));
  await sync(join(object, version)).catch(ignore('ENOENT'));
  await sync(object);
  if (!(await hasPointer(object, version))) throw new Error('a concurrent write overtook this one');
  for (const file of outdated.filter((entry) => !VERSION.test(entry)))
    await unlink(join(object, file)).catch(() => {});
  return version;
}

/** Makes a version durable before the pointer can name it. */
async function prepare(rights: Stats, object: string, version: string, bytes: Uint8Array): Promise<void> {
  await mkdir(join(object, version));
  await writeFile(join(object, `${version}.data`), bytes, { flush: true });
  await shareVersion(rights, object, version);
  await sync(object);
}

async function shareVersion(rights: Stats, object: string, version: string): Promise<void> {
  for (const entry of [version, `${version}.data`]) await shareLike(rights, join(object, entry));
}

async function hasPointer(object: string, version: string): Promise<boolean> {
  return (await readdir(join(object, version)).catch(ignore('ENOENT')))?.includes(POINTER) ?? false;
}

const newVersion = (number: number): string => `${number}-${randomBytes(16).toString('hex')}`;
const numberOf = (version: string): number => Number.parseInt(version, 10);
const sync = (directory: string): Promise<void> => syncDirectoryAsync(nodeDisk, directory);

function explainMissing(error: unknown): never {
  ignore('ENOENT')(error);
  throw new Error('it does not exist; mount or create it, or correct --witness-url');
}

function ignore(...codes: string[]): (error: unknown) => undefined {
  return (error) => {
    if (!codes.includes((error as NodeJS.ErrnoException).code ?? '')) throw error;
  };
}
