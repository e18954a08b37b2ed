// Copies what a stopped machine has stored, as `cp -a` or a VM snapshot does.
import { emptyBytes, joinPath, makeDirectoryDurable, readWholeFile } from '@quorate/base';
import { writeFileDurably } from '@quorate/host';
import { type BucketName, bucketNames, MemoryBackend } from '@quorate/storage';
import type { SimDisk } from '../../sim-disk.ts';
import type { DiskImage, SimNode } from '../sim-node.ts';

/** @param owner the machine that will mount the copy; it must be down too */
export async function copyImage({ disk, backend, staged }: DiskImage, owner: SimNode): Promise<DiskImage> {
  const present = owner.image();
  owner.wipe();
  const copy = owner.disk;
  owner.mount(present);
  if (disk.stat('/data') !== undefined) copyTree(disk, copy, '/data');
  return {
    disk: copy,
    backend: backend && (await copyStore(backend, owner)),
    staged: staged && { ...staged, store: await copyStore(staged.store, owner) },
  };
}

function copyTree(from: SimDisk, to: SimDisk, path: string): void {
  if (from.stat(path)?.isDirectory === false) {
    writeFileDurably(to, path, [readWholeFile(from, path)]);
    return;
  }
  makeDirectoryDurable(to, path);
  for (const name of from.list(path)) copyTree(from, to, joinPath(path, name));
}

async function copyStore(store: MemoryBackend, { clock }: SimNode): Promise<MemoryBackend> {
  const options = { clock, onError: () => {} };
  const [committed, copy] = [store.crash(options), new MemoryBackend(options)];
  for (const bucket of bucketNames as readonly BucketName[])
    for (const { key, value } of committed.range(bucket, emptyBytes, undefined, 0))
      copy.put(bucket, key, value);
  await copy.forceCommit();
  return copy;
}
