// Slows a member's writes to one kind of file, with a preloaded library. strace can select only files whose names are known.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Features } from '../features/features.ts';
import { projectRoot } from '../harness/tools.ts';
import { hasCommands, run } from './commands.ts';

export const canSlowWrites: boolean = process.platform === 'linux' && hasCommands('cc');

/** A part of the paths of each kind of file. */
const PATH_PARTS = {
  wal: '/member/wal/',
  store: '/member/snap/db.lmdb/',
  snapshots: '/member/snap/',
  'data directory': '/member/',
  log: '/etcd.log',
  audit: '/audit/',
  backups: '/backups/',
  archive: '/archive/',
} as const;
export type FileKind = keyof typeof PATH_PARTS;

/** The kinds of files that a member with these features writes. */
export function fileKinds({ audit, backups, archive }: Features): FileKind[] {
  const isWritten: Partial<Record<FileKind, boolean>> = { audit: audit !== 'off', backups, archive };
  return (Object.keys(PATH_PARTS) as FileKind[]).filter((kind) => isWritten[kind] ?? true);
}

/** The layout of `order` in slow-writes.c. */
const Offset = { delayMs: 0, delayedWrites: 4, pathPart: 8, end: 256 } as const;

/** @returns the library's path */
export async function compileSlowWrites(directory: string): Promise<string> {
  const library = join(directory, 'slow-writes.so');
  const source = join(projectRoot, 'test', 'robustness', 'slow-writes.c');
  await run('cc', ['-std=gnu11', '-O1', '-Wall', '-Werror', '-shared', '-fPIC', '-o', library, source]);
  return library;
}

export class SlowWrites {
  readonly file: string;

  constructor(file: string) {
    this.file = file;
    writeFileSync(file, Buffer.alloc(Offset.end));
  }

  start(kind: FileKind, delayMs: number): void {
    const order = Buffer.alloc(Offset.end);
    order.writeUint32LE(delayMs, Offset.delayMs);
    order.write(PATH_PARTS[kind], Offset.pathPart);
    // The member has mapped the file, so it must never be truncated.
    writeFileSync(this.file, order, { flag: 'r+' });
  }

  /** @returns how many writes were delayed */
  stop(): number {
    writeFileSync(this.file, Buffer.alloc(Offset.delayedWrites), { flag: 'r+' });
    return readFileSync(this.file).readUint32LE(Offset.delayedWrites);
  }
}
