// `<data-dir>/proxy/cluster` holds the peer URLs that a v2 proxy last saw, in etcd's format.
import { mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { FatalError } from '@quorate/base';
import { parseEndpoint } from '@quorate/client';
import { nodeDisk, writeFileDurably } from '@quorate/host';

function clusterFile(dataDir: string): string {
  return join(dataDir, 'proxy', 'cluster');
}

/** Checks a parsed JSON list of URLs; Go writes an empty one as `null`. @throws Error */
export function urlList(value: unknown): string[] {
  const list = value ?? [];
  if (!Array.isArray(list) || list.some((url) => typeof url !== 'string'))
    throw new Error('expected a list of URLs');
  return list.map((url: string) => parseEndpoint(url).text);
}

/** The saved peer URLs; empty before the first start. @throws FatalError */
export function readClusterFile(dataDir: string): string[] {
  const path = clusterFile(dataDir);
  try {
    return urlList((JSON.parse(readFileSync(path, 'utf8')) as { PeerURLs?: unknown }).PeerURLs);
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === 'ENOENT') return [];
    throw new FatalError(
      `cannot read ${path}: ${message}; remove it to start from --initial-cluster or discovery`,
      { cause },
    );
  }
}

/** Replaces the file atomically. */
export function writeClusterFile(dataDir: string, peerUrls: readonly string[]): void {
  const path = clusterFile(dataDir);
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  const json = JSON.stringify({ PeerURLs: peerUrls });
  writeFileDurably(nodeDisk, path, [Buffer.from(json)], { allowUnsyncedDirectory: true });
}
