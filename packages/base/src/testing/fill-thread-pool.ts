import { execFileSync } from 'node:child_process';
import { closeSync, openSync, read, writeSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

/** Blocks every thread of libuv's pool on a named pipe in `directory`. @returns a function that frees them */
export function fillThreadPool(directory: string): () => Promise<void> {
  const threads = Number(process.env['UV_THREADPOOL_SIZE'] ?? 4);
  execFileSync('mkfifo', [join(directory, 'pipe')]);
  const pipe = openSync(join(directory, 'pipe'), 'r+');
  const reads = Array.from({ length: threads }, () => promisify(read)(pipe, Buffer.alloc(1), 0, 1, null));
  return async () => {
    writeSync(pipe, Buffer.alloc(threads));
    await Promise.all(reads);
    closeSync(pipe);
  };
}
