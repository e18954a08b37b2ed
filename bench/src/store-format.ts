// CPU time per record in store formats 1 and 2, which is the cost of checksums: `node bench/dist/store-format.js`.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@quorate/base';
import { checkStoreFile, LmdbBackend, StoreBuilder, type StoreFormat, storeFilePath } from '@quorate/storage';

const RECORDS = 100_000;
const ROUNDS = 3;
const record = Buffer.alloc(Number(process.argv[2] ?? 300), 'v');
/** The best round, in microseconds, by step and format. */
const best: Record<string, Record<string, number>> = {};

async function measure(step: string, format: StoreFormat, work: () => unknown): Promise<void> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  const column = `format ${format}`;
  const micros = Number(((user + system) / RECORDS).toFixed(2));
  best[step] = { ...best[step], [column]: Math.min(best[step]?.[column] ?? micros, micros) };
}

async function run(directory: string, format: StoreFormat): Promise<void> {
  await new StoreBuilder(directory, undefined, format).finish();
  const backend = new LmdbBackend({ directory, clock: systemClock, onError: console.error });
  await backend.forceCommit();
  await measure('write', format, async () => {
    for (let main = 1; main <= RECORDS; main++) {
      backend.appendRevision(main, 0, false, record, 0, record.length);
      if (main % 10_000 === 0) await backend.forceCommit();
    }
  });
  await measure('read', format, () => {
    for (let at = 0; at < RECORDS; at++) backend.getRevision(1 + ((at * 7919) % RECORDS), 0, false);
  });
  await backend.close();
  await measure('verify', format, () => checkStoreFile(storeFilePath(directory)));
}

const root = mkdtempSync(join(tmpdir(), 'quorate-format-'));
try {
  for (let round = 0; round < ROUNDS; round++) {
    for (const format of [1, 2] as const) await run(join(root, `${round}-${format}`), format);
  }
  console.table(best);
} finally {
  rmSync(root, { recursive: true, force: true });
}
