import { parseArchiveUrl } from '../../../config/archive-settings.ts';
import { DirectoryStore } from './directory-store.ts';
import type { ObjectStore } from './object-store.ts';
import { type RetryPolicy, S3Store } from './s3-store.ts';

/** Does no I/O. @param signal aborts requests in progress @throws SettingsError */
export function openObjectStore(url: string, signal?: AbortSignal, retry?: RetryPolicy): ObjectStore {
  const location = parseArchiveUrl(url);
  if (location.kind === 'file') return new DirectoryStore(location.path, signal);
  return new S3Store(location, { environment: process.env, signal, retry });
}
