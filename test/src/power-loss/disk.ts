// Computes what a disk holds after a power loss, from a journal of the operations on its files. Between two syncs, each 512-byte
// sector reaches the disk independently: it ends up with the contents of one of the writes since the last sync, or with its
// earlier contents. A file extends to its last sector that arrived. Renames arrive in order, as on journaling file systems, and
// are certain once a directory has been synced. (The simulator's disk models more faults, but a crash changes its state, whereas
// this one can be queried at any moment.)
import type { Random } from '@quorate/base';
import type { Operation } from './journal.ts';

const SECTOR_BYTES = 512;

class DiskFile {
  private durable = Buffer.alloc(0);
  private durableBytes = 0;
  /** What writes since the last sync left in a sector, oldest first. */
  private readonly pending = new Map<number, Buffer[]>();

  write(offset: number, bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      const sector = Math.floor((offset + at) / SECTOR_BYTES);
      const start = (offset + at) % SECTOR_BYTES;
      const length = Math.min(SECTOR_BYTES - start, bytes.length - at);
      let versions = this.pending.get(sector);
      if (versions === undefined) {
        versions = [];
        this.pending.set(sector, versions);
      }
      let content = bytes.subarray(at, at + length);
      if (length < SECTOR_BYTES) {
        const before =
          versions.at(-1) ?? this.durable.subarray(sector * SECTOR_BYTES, (sector + 1) * SECTOR_BYTES);
        const whole = Buffer.alloc(SECTOR_BYTES);
        whole.set(before);
        whole.set(content, start);
        content = whole;
      }
      versions.push(content);
      at += length;
    }
  }

  sync(): void {
    for (const [sector, versions] of this.pending) {
      const end = (sector + 1) * SECTOR_BYTES;
      if (end > this.durable.length) {
        const larger = Buffer.alloc(Math.max(end, this.durable.length * 2));
        larger.set(this.durable);
        this.durable = larger;
      }
      this.durable.set(versions.at(-1) as Buffer, end - SECTOR_BYTES);
      this.durableBytes = Math.max(this.durableBytes, end);
    }
    this.pending.clear();
  }

  afterPowerLoss(random: Random): Buffer {
    // Sometimes nothing has arrived, sometimes everything, mostly a part.
    const share = random.nextFloat() * 1.5 - 0.25;
    const arrived: [sector: number, content: Buffer][] = [];
    let length = this.durableBytes;
    for (const [sector, versions] of this.pending) {
      if (random.nextFloat() >= share) continue;
      const version = share >= 1 ? versions.length - 1 : random.nextBelow(versions.length);
      arrived.push([sector, versions[version] as Buffer]);
      length = Math.max(length, (sector + 1) * SECTOR_BYTES);
    }
    const image = Buffer.alloc(length);
    image.set(this.durable.subarray(0, this.durableBytes));
    for (const [sector, content] of arrived) image.set(content, sector * SECTOR_BYTES);
    return image;
  }
}

type Names = ReadonlyMap<string, DiskFile>;

export class Disk {
  private names: Map<string, DiskFile> = new Map();
  /** The names as they were before each rename that may not have arrived. */
  private earlierNames: Names[] = [];

  do(operation: Operation): void {
    const { path } = operation;
    const file = this.names.get(path);
    switch (operation.kind) {
      case 'write': {
        const written = file ?? new DiskFile();
        written.write(operation.offset, operation.bytes);
        this.names.set(path, written);
        break;
      }
      case 'sync':
        if (file === undefined) this.earlierNames = [];
        else file.sync();
        break;
      case 'rename':
        this.earlierNames.push(this.names);
        this.names = renamed(this.names, path, operation.to);
        break;
    }
  }

  /** The files that a loss of power would leave now, by path; the result differs with each call. */
  afterPowerLoss(random: Random): Map<string, Buffer> {
    const names = [...this.earlierNames, this.names][random.nextBelow(this.earlierNames.length + 1)] as Names;
    return new Map([...names].map(([path, file]) => [path, file.afterPowerLoss(random)]));
  }
}

/** Renames a file, or a directory with its contents, replacing whatever was at the target. */
function renamed(names: Names, from: string, to: string): Map<string, DiskFile> {
  const isIn = (path: string, directory: string): boolean =>
    path === directory || path.startsWith(`${directory}/`);
  const after = new Map([...names].filter(([path]) => !isIn(path, from) && !isIn(path, to)));
  for (const [path, file] of names) if (isIn(path, from)) after.set(to + path.slice(from.length), file);
  return after;
}
