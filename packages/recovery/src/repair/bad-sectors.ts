/** Reads files past the sectors that a disk can no longer read. */
import { type Disk, type DiskFile, isBadSector } from '@quorate/base';

/** The kernel reads whole pages, so smaller reads would not recover more data. */
const PAGE_BYTES = 4096;
/**
 * Fills unreadable sectors. In a WAL, zero would mean "never written". 0xff is never a valid record length, and fails any
 * checksum.
 */
const FILLER = 0xff;

/** A disk on which an unreadable sector reads as damaged data instead of failing. */
export function pastBadSectors(disk: Disk): Disk {
  return overriding(disk, {
    open(path, mode) {
      const file = disk.open(path, mode);
      return mode === 'read' ? overriding(file, { read: (...range) => readAround(file, ...range) }) : file;
    },
  });
}

function readAround(
  file: DiskFile,
  into: Uint8Array,
  start: number,
  length: number,
  position: number,
): number {
  try {
    return file.read(into, start, length, position);
  } catch (error) {
    if (!isBadSector(error)) throw error;
  }
  const total = Math.max(0, Math.min(length, file.size() - position));
  for (let done = 0; done < total;) {
    const count = Math.min(total - done, PAGE_BYTES - ((position + done) % PAGE_BYTES));
    into.fill(FILLER, start + done, start + done + count);
    try {
      file.read(into, start + done, count, position + done);
    } catch (error) {
      if (!isBadSector(error)) throw error;
    }
    done += count;
  }
  return total;
}

function overriding<T extends object>(target: T, overrides: Partial<T>): T {
  return new Proxy(target, {
    get(_, name) {
      const value: unknown = Reflect.get(overrides, name) ?? Reflect.get(target, name);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}
