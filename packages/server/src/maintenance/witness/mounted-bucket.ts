// Recognizes a bucket that is mounted as a file system. Its rename is a copy and a delete, so two hosts can both rename one file.
//
// No race on one host shows that, because the kernel orders the renames of a mount. But a bucket stores a file under its name, and so
// has no hard links. A file system that has them keeps names apart from files, and renames by changing a name.
import { randomUUID } from 'node:crypto';
import { link, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { unlink } from '@quorate/host';

/** The types in statfs(2) as which buckets are mounted: FUSE, and NFS for gateways. SMB may lack hard links and still rename atomically. */
const SUSPECT_TYPES = [0x65735546, 0x6969];
const UNSUPPORTED = ['ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EPERM'];

export class MountedBucketCheck {
  readonly #directory: string;
  /** The type of the file system on which a link has been made. */
  #provenType: number | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  /** Call it before each use, because a volume may be mounted later. @throws Error (rejects) if the directory cannot be trusted */
  async run(): Promise<void> {
    // Other systems have no fixed numbers for their types.
    if (process.platform !== 'linux') return;
    const { type } = await statfs(this.#directory).catch(unknownInSandbox);
    if (!SUSPECT_TYPES.includes(type) || type === this.#provenType) return;
    if (!(await hasHardLinks(this.#directory)))
      throw new Error(
        'it has no hard links, so it may be a mounted bucket, whose rename is not atomic and could give both members the record; name the bucket itself as s3://BUCKET/PREFIX in --witness-url, or use another file system',
      );
    this.#provenType = type;
  }
}

async function hasHardLinks(directory: string): Promise<boolean> {
  const file = join(directory, `_${randomUUID()}`);
  await writeFile(file, '');
  try {
    await link(file, `${file}.link`);
    return true;
  } catch (error) {
    if (isUnsupported(error)) return false;
    throw error;
  } finally {
    for (const path of [`${file}.link`, file]) await unlink(path).catch(() => {});
  }
}

function unknownInSandbox(error: unknown): { type: number } {
  if (!isUnsupported(error)) throw error;
  return { type: 0 };
}

const isUnsupported = (error: unknown): boolean =>
  UNSUPPORTED.includes((error as NodeJS.ErrnoException).code ?? '');
