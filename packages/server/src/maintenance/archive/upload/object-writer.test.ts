import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { unseal } from '../format/envelope.ts';
import { OBJECT_BYTES } from '../limits.ts';
import { MemoryStore } from '../stores/memory-store.ts';
import { objectWriter } from './object-writer.ts';

test('objects that are written at the same time, or one after another, keep their own contents', async () => {
  const store = new MemoryStore(new Map(), () => nextTurn());
  const write = objectWriter(store, undefined, {
    lagMs: 0,
    isUploading: true,
    failures: 0,
    uploadedBytes: 0,
  });
  const bodies = [1, 0.5, 1, 2, 0.01, 0.75].map((share, at) => Buffer.alloc(share * OBJECT_BYTES, at + 1));
  for (const batch of [[0], [1, 2, 3, 4], [5]])
    await Promise.all(batch.map((at) => write(`span/${at}`, bodies.slice(at, at + 1))));
  for (const [at, body] of bodies.entries())
    assert.ok(unseal(`span/${at}`, store.objects.get(`span/${at}`) as Buffer).equals(body));
});
