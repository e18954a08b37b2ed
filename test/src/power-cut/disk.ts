// A member's disk: an ext4 image that can lose its page cache, at one of three speeds.
import assert from 'node:assert/strict';
import { readFileSync, renameSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { eventually } from '@quorate/base/testing';
import { run } from '../robustness/commands.ts';
import { Volume } from '../robustness/volume.ts';

/** ext4 then writes nothing by itself for a while, which would hide a missing sync. */
const MOUNT_OPTIONS = 'remount,commit=600,noauto_da_alloc,noinit_itable';

/** Long enough for a cut to fall within a delayed call. */
export const DELAY_MS = 30;

/** Renames are delayed at every speed. They end most activities, which would otherwise be too short to hit. */
const DELAYED_CALLS = {
  'fast syncs': '/^rename',
  'slow syncs': '/^rename,fsync,fdatasync',
  'slow writes and syncs': '/^rename,fsync,fdatasync,/^pwrite',
} as const;

export type Speed = keyof typeof DELAYED_CALLS;
export const SPEEDS = Object.keys(DELAYED_CALLS) as Speed[];

/** Runs a program at this speed, under its own pid. A call that is being delayed at a kill never happens. */
export function atSpeed(speed: Speed, program: readonly string[]): [string, ...string[]] {
  const calls = DELAYED_CALLS[speed];
  // strace stops a new thread at every call until it makes a traced one. glibc's threads begin with set_robust_list.
  const delay = [
    '-e',
    `trace=set_robust_list,${calls}`,
    '-e',
    `inject=${calls}:delay_enter=${DELAY_MS * 1000}`,
  ];
  return ['strace', '-D', '-f', '--seccomp-bpf', '-qq', '-o', '/dev/null', ...delay, ...program];
}

export class Disk {
  readonly volume: Volume;
  readonly #mountPoint: string;

  private constructor(volume: Volume) {
    this.volume = volume;
    this.#mountPoint = dirname(volume.dataDir);
  }

  static async create(directory: string, name: string): Promise<Disk> {
    const disk = new Disk(await Volume.create(directory, name));
    assert.ok(disk.volume.isOwn, `cannot mount a loop image in ${directory}`);
    await run('mount', ['-o', MOUNT_OPTIONS, disk.#mountPoint]);
    return disk;
  }

  /** Continues on a copy of the backing file, which lacks what was only in the page cache. Its users must have exited. */
  async losePageCache(): Promise<void> {
    const image = `${this.#mountPoint}.img`;
    // A copy that overlaps a write could hold a later block without an earlier one, which no power cut leaves.
    await eventually(`a copy of ${image} that no write overlaps`, 30_000, async () => {
      const before = this.#completedWrites();
      await run('cp', ['--sparse=always', image, `${image}.copy`]);
      assert.equal(this.#completedWrites(), before);
      return true;
    });
    // The loop device still has the original open, so that is where unmounting flushes the cache to.
    renameSync(`${image}.copy`, image);
    await this.volume.repair();
    await run('mount', ['-o', MOUNT_OPTIONS, this.#mountPoint]);
  }

  /** The loop device's count of writes and discards. @throws AssertionError while a request is in flight */
  #completedWrites(): number {
    const { dev } = statSync(this.#mountPoint);
    const device = `/sys/dev/block/${(dev >> 8) & 0xfff}:${(dev & 0xff) | ((dev >> 12) & 0xfff00)}`;
    const read = (name: string): number[] =>
      readFileSync(join(device, name), 'utf8').trim().split(/\s+/).map(Number);
    assert.deepEqual(read('inflight'), [0, 0]);
    const { 4: writes = 0, 11: discards = 0 } = read('stat');
    assert.ok(writes > 0, `${device} does not count its writes`);
    return writes + discards;
  }
}
