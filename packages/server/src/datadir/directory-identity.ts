// Tells a data directory from its copy. One that was renamed, or mounted on another host, keeps its identity.
import { type BigIntStats, statSync } from 'node:fs';
import { joinPath } from '@quorate/base';

type Stat = (path: string) => Pick<BigIntStats, 'ino' | 'birthtimeNs' | 'ctimeNs'> | undefined;

const UNKNOWN = '0';

/**
 * The inode number and the birth time. Where there is no birth time, Node.js reports zero or the change time, so the inode number
 * of `snap` is included as a substitute. The device number is left out, because it changes when a disk is attached elsewhere.
 */
export function identifyDirectory(
  memberDir: string,
  stat: Stat = (path) => statSync(path, { bigint: true, throwIfNoEntry: false }),
): string {
  const { ino = 0n, birthtimeNs = 0n, ctimeNs } = stat(memberDir) ?? {};
  const birth = birthtimeNs > 0n && birthtimeNs !== ctimeNs ? birthtimeNs : UNKNOWN;
  return `${ino} ${birth} ${stat(joinPath(memberDir, 'snap'))?.ino ?? UNKNOWN}`;
}

/** Compares the numbers that are known on both sides. */
export function isSameDirectory(recorded: string, present: string): boolean {
  const values = present.split(' ');
  const isKnown = (value = ''): boolean => value !== '' && value !== UNKNOWN;
  return recorded
    .split(' ')
    .every((value, at) => !isKnown(value) || !isKnown(values[at]) || value === values[at]);
}
