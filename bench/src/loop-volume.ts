// A file system on a loop image of the benchmark's own. Nothing else is ever frozen.
import { execFileSync, spawn } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { until } from '@quorate/base/testing';
import { buildGo } from './programs.ts';

const SECTOR_BYTES = 512;
/** In /sys/block/DEVICE/stat. */
const WRITTEN_SECTORS_FIELD = 6;

const run = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { encoding: 'utf8', stdio: 'pipe' }).trim();

export class LoopVolume {
  readonly #image: string;
  readonly #mountPoint: string;
  #thaw: (() => void) | undefined;
  /** The image as nbdfuse presents it. */
  #slowImage: string | undefined;

  /** Mounts a new image, which lies beside `mountPoint`. @throws where that is not permitted */
  constructor(mountPoint: string) {
    mkdirSync(mountPoint);
    this.#mountPoint = realpathSync(mountPoint);
    this.#image = `${this.#mountPoint}.img`;
    // Lazy initialization would write to the device during a measurement.
    run('mkfs.ext4', '-q', '-E', 'lazy_itable_init=0', this.#image, '1G');
    run('mount', '-o', 'loop', this.#image, this.#mountPoint);
  }

  /** Flushes the file system, and reads the device's counter. */
  writtenBytes(): number {
    run('sync', '--file-system', this.#mountPoint);
    const fields = readFileSync(`/sys/block/${basename(this.#device())}/stat`, 'utf8')
      .trim()
      .split(/\s+/);
    return Number(fields[WRITTEN_SECTORS_FIELD]) * SECTOR_BYTES;
  }

  /** Mounts the image again with an empty cache, on a device that delays each read. */
  async remountSlow(readDelayMs: number): Promise<void> {
    const [slowImage, pidFile] = [`${this.#mountPoint}.slow`, `${this.#mountPoint}.pid`];
    const nbdkit = ['nbdkit', '-s', '--filter=delay', 'file', this.#image, `delay-read=${readDelayMs}ms`];
    writeFileSync(slowImage, '');
    // Both programs exit when the file is unmounted, and must outlive an interrupt until then.
    spawn('nbdfuse', ['--pidfile', pidFile, slowImage, '--command', ...nbdkit], {
      detached: true,
      stdio: ['ignore', 'ignore', 'inherit'],
    }).unref();
    await until(() => existsSync(pidFile));
    this.#slowImage = slowImage;
    run('umount', this.#mountPoint);
    run('mount', '-o', 'loop', slowImage, this.#mountPoint);
    // Otherwise a second page cache would hide the delay.
    run('losetup', '--direct-io=on', this.#device());
  }

  /** Removes the volume's files from the page cache, including what the process has mapped. */
  evict(pid: number): void {
    run('sync', '--file-system', this.#mountPoint);
    run(buildGo('bench/loadgen/evict', 'evict') as string, String(pid), this.#mountPoint);
  }

  #device(): string {
    return run('findmnt', '-no', 'SOURCE', '--mountpoint', this.#mountPoint);
  }

  freeze(): void {
    if (run('losetup', '-nO', 'BACK-FILE', this.#device()) !== this.#image)
      throw new Error(`${this.#mountPoint} is not the benchmark's image`);
    // Thaws if this process is killed, because a process that writes to a frozen file system cannot even be killed.
    const guard = spawn('sh', ['-c', 'read _; fsfreeze -u "$0"', this.#mountPoint], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    try {
      run('fsfreeze', '-f', this.#mountPoint);
    } catch (error) {
      guard.kill();
      throw error;
    }
    this.#thaw = () => {
      run('fsfreeze', '-u', this.#mountPoint);
      guard.kill();
    };
  }

  thaw(): void {
    this.#thaw?.();
    this.#thaw = undefined;
  }

  unmount(): void {
    this.thaw();
    run('umount', '--lazy', this.#mountPoint);
    if (this.#slowImage !== undefined) run('umount', '--lazy', this.#slowImage);
  }
}

/** Why no file system can be frozen here; undefined if one can. */
export function freezeObstacle(): string | undefined {
  const directory = mkdtempSync(join(tmpdir(), 'bench-freeze-'));
  let volume: LoopVolume | undefined;
  try {
    volume = new LoopVolume(join(directory, 'data'));
    volume.freeze();
    return undefined;
  } catch (error) {
    return `it needs root, loop devices, mkfs.ext4 and fsfreeze (${(error as Error).message.trim()})`;
  } finally {
    volume?.unmount();
    rmSync(directory, { recursive: true });
  }
}
