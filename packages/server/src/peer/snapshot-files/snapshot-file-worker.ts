// Worker thread that serializes the store. It reads the file that the member has open,
// computes the file layout and returns the file in pieces.
import { createHash } from 'node:crypto';
import { closeSync } from 'node:fs';
import { assert } from '@quorate/base';
import { crc32, serveTasks } from '@quorate/host';
import {
  type ExtraBucket,
  type ExtraMeta,
  FileView,
  type OpenStoreFile,
  openSameFile,
  type PagePacker,
  pieceBytes,
  planStoreFile,
  type StorePosition,
} from '@quorate/storage';
import { SUM_BYTES } from './limits.ts';

/** The digest follows the last piece. It is the SHA-256 of the file for the bbolt format only. */
export type FilePiece = { readonly bytes: Uint8Array } | { readonly digest: Uint8Array };

let view: FileView | undefined;
let ownDescriptor: number | undefined;
let chunks: Iterator<Uint8Array, void> | undefined;
const digest = createHash('sha256');
/** Buffers of sent pieces, returned for reuse. */
const spare: Buffer[] = [];

function* pagesAndSum(packer: PagePacker): Generator<Uint8Array, void> {
  let sum = 0;
  for (let piece = packer.next(); piece !== undefined; piece = packer.next()) {
    sum = crc32(piece, sum);
    yield piece;
  }
  const trailer = Buffer.allocUnsafeSlow(SUM_BYTES);
  trailer.writeUInt32BE(sum);
  yield trailer;
}

function* digested(pieces: Iterable<Uint8Array>): Generator<Uint8Array, void> {
  for (const piece of pieces) {
    digest.update(piece);
    yield piece;
  }
}

const tasks = {
  /** Pins the latest committed state, which the file will contain. */
  pin(file: OpenStoreFile): StorePosition {
    if ('deno' in process.versions) ownDescriptor ??= openSameFile(file.path, file.inode);
    view ??= new FileView({ ...file, descriptor: ownDescriptor ?? file.descriptor });
    return view.pin();
  },

  /** From now on, leaves out the revisions with a wrong checksum. @returns a description of each */
  omitDamage(): string[] {
    assert(view !== undefined, 'the view is pinned before it is read');
    const found = new Set<string>();
    view.onDamagedRevision = (damage) => found.add(damage);
    for (const _ of view.runs('key', 'sizes'));
    return [...found];
  },

  /** Lays out a bbolt file. @returns its size */
  plan(extraMeta: ExtraMeta, extraBuckets: readonly ExtraBucket[]): number {
    assert(view !== undefined, 'the plan comes after the pin');
    const plan = planStoreFile(view, extraMeta, ...extraBuckets);
    chunks = digested(plan.databaseChunks());
    return plan.databaseBytes;
  },

  /** Lays out the store's pages, followed by their CRC-32. @returns their size */
  planPages(): number {
    assert(view !== undefined, 'the plan comes after the pin');
    const packer = view.pages(() => spare.pop() ?? Buffer.allocUnsafeSlow(pieceBytes));
    chunks = pagesAndSum(packer);
    return packer.sizeBytes + SUM_BYTES;
  },

  /** @param memory the buffer of an earlier piece of pages, for reuse */
  next(memory: ArrayBuffer | undefined): FilePiece {
    assert(chunks !== undefined, 'pieces come after the plan');
    if (memory !== undefined) spare.push(Buffer.from(memory));
    const { done, value } = chunks.next();
    return done === true ? { digest: digest.digest() } : { bytes: value };
  },

  /** Once this has returned, no call is reading the file. */
  close(): void {
    chunks = undefined;
    view = undefined;
    if (ownDescriptor !== undefined) closeSync(ownDescriptor);
    ownDescriptor = undefined;
  },
};

export type FileTasks = typeof tasks;
serveTasks(tasks, (result) =>
  typeof result === 'object' && 'bytes' in result ? [result.bytes.buffer as ArrayBuffer] : [],
);
