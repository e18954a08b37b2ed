// The files that the commands read: the snapshots of `etcdctl import` and the entries of `etcdutl dump-logs`.
import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import { Entry, InternalRaftRequest } from '@quorate/proto';
import { describeEntry } from '../../../../packages/ctl/dist/etcdutl/entry-text.js';
import { readOldSnapshot, type SnapshotNode } from '../../../../packages/ctl/dist/v2/old-snapshot.js';
import { type FuzzTarget, text } from '../target.ts';

/** An `.ss` file of etcd 0.4 with this store. */
function withChecksum(store: Buffer): Buffer {
  const body = JSON.stringify({ state: store.toString('base64') });
  return text(crc32(body).toString(16).padStart(8, '0'), '\n', body);
}

function nodesOf(file: Buffer): SnapshotNode[] {
  try {
    return readOldSnapshot(file).flat();
  } catch (error) {
    if (error instanceof TypeError || error instanceof RangeError) throw error;
    return [];
  }
}

function readSnapshot(input: Buffer): void {
  for (const file of [input, withChecksum(input)]) {
    const directories = new Set(['']);
    for (const { key, value, expiresMs } of nodesOf(file)) {
      assert.ok(directories.has(key.slice(0, key.lastIndexOf('/'))), 'a directory precedes its contents');
      assert.doesNotMatch(key, /\/\.{0,2}(\/|$)/, 'a key is a clean path');
      assert.ok(expiresMs === undefined || Number.isFinite(expiresMs));
      if (value === undefined) directories.add(key);
    }
  }
}

/** The first byte selects the entry's type. */
function readEntry(input: Buffer): void {
  const entry = { ...Entry.decode(new Uint8Array(0)), type: (input[0] ?? 0) % 3, data: input.subarray(1) };
  assert.doesNotMatch(describeEntry(entry as Entry).text, /\n/, 'an entry takes one line');
}

const PUT = Buffer.from('080122060a016b120176', 'hex');
assert.ok(InternalRaftRequest.decode(PUT).put !== undefined);

export const targets: readonly FuzzTarget[] = [
  {
    name: 'ctl-import',
    run: readSnapshot,
    maxBytes: 1024,
    memoryBytes: 4 << 20,
    seeds: () => [
      text(
        '{"Root":{"Children":{"a":{"Children":{"b":{"Value":"v","ExpireTime":"2014-01-02T03:04:05Z"}}},"_etcd":{}}}}',
      ),
      text('{"Root":{"Children":{"a":{"Value":"","Children":null,"ExpireTime":"0001-01-01T00:00:00Z"}}}}'),
    ],
    words: [
      '"Children":',
      '"Value":',
      '"ExpireTime":',
      '{}',
      '[]',
      'null',
      '0',
      '""',
      '".."',
      '"__proto__":',
      '{"toString":0}',
    ],
  },
  {
    name: 'ctl-dump-logs',
    run: readEntry,
    maxBytes: 512,
    memoryBytes: 4 << 20,
    seeds: () => [
      Buffer.concat([Buffer.of(0), PUT]),
      text('\0\x08\x01\x12\x03PUT\x1a\x04/1/a\x22\x01v'),
      text('\x01\x08\x01\x10\0\x18\x02\x22\x02{}'),
      text('\x02\x08\0\x12\x04\x08\0\x10\x02'),
    ],
  },
];
