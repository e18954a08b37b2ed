// Uploads the member's state as a base snapshot, in parts and without a temporary file.
// The manifest is written last, and marks the base as complete.
import { assert } from '@quorate/base';
import type { Manifest } from '../format/manifest.ts';
import { baseObjectName, baseStem } from '../format/names.ts';
import type { Point } from '../format/records.ts';
import { OBJECT_BYTES } from '../limits.ts';
import type { UploadContext } from './upload-context.ts';

/**
 * @param isOvertaken asked before the manifest is written
 * @throws Error (rejects), leaving parts for retention to remove
 */
export async function writeBase(
  context: UploadContext,
  folder: string,
  signal: AbortSignal,
  isOvertaken: (stem: string, parts: number) => Promise<boolean>,
): Promise<Manifest> {
  const { member, buffer, random, write } = context;
  let point = undefined as Point | undefined;
  const { v2, store } = await member.openState(() => {
    point = buffer.pointAt(buffer.lastIndex);
  });
  signal.addEventListener('abort', store.close);
  try {
    if (point === undefined || point.revision === 0) throw new Error('the member is still replaying its log');
    const stem = baseStem(folder, point, member.memberId, random.nextUint32());
    let parts = 0;
    let writtenBytes = 0;
    const writePart = (body: readonly Uint8Array[]): Promise<string> => {
      signal.throwIfAborted();
      for (const { length } of body) writtenBytes += length;
      return write(baseObjectName(stem, 'part', ++parts), body);
    };
    for (let at = 0; at < v2.length; at += OBJECT_BYTES)
      await writePart([v2.subarray(at, at + OBJECT_BYTES)]);
    const part = Buffer.allocUnsafeSlow(Math.min(OBJECT_BYTES, store.sizeBytes));
    for (let leftBytes = store.sizeBytes; leftBytes > 0; leftBytes -= part.length) {
      const body = part.subarray(0, Math.min(part.length, leftBytes));
      for (let at = 0; at < body.length;) {
        const piece = await store.read(body.length - at);
        if (piece.length === 0) throw new Error('the snapshot ended early');
        body.set(piece, at);
        at += piece.length;
      }
      await writePart([body]);
    }
    if (await isOvertaken(stem, parts))
      throw new Error('the base expired during its upload; raise --archive-retention');
    if (member.isSuspect()) throw new Error('a CORRUPT alarm is active for this member');
    // The manifest marks the base as complete, which allows retention to delete the bases before it.
    assert(writtenBytes === v2.length + store.sizeBytes, 'a manifest is written after all of its base');
    const manifest: Manifest = {
      point,
      v2Bytes: v2.length,
      storeBytes: store.sizeBytes,
      settings: member.settings,
    };
    await write(baseObjectName(stem, 'manifest', parts), [Buffer.from(JSON.stringify(manifest))]);
    return manifest;
  } finally {
    signal.removeEventListener('abort', store.close);
    store.close();
  }
}
