// LMDB takes the system's page size, which is 16 KiB on Apple Silicon.

import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { testDirectory } from '@quorate/base/testing';
import { dataFileName, LmdbEnvironment } from '../backend/lmdb-environment.ts';
import { type Meta, readMeta } from '../pages/format.ts';

const directory = testDirectory();
await new LmdbEnvironment(directory, 2 ** 20).close();

/** The page size of a new store. */
export const { pageBytes } = readMeta(readFileSync(join(directory, dataFileName))) as Meta;

rmSync(directory, { recursive: true });
