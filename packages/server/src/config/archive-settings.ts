// Parses `--archive-url`, `--archive-retention` and `--archive-recipient`.
import { fileURLToPath } from 'node:url';
import { type Settings, SettingsError } from './settings.ts';

const MIN_RETENTION_MS = 1000;
const S3_PARAMETERS = ['endpoint', 'region', 'path-style'];

export interface S3Location {
  readonly kind: 's3';
  readonly bucket: string;
  /** Empty, or ending in a slash. */
  readonly prefix: string;
  readonly endpoint: string | undefined;
  readonly region: string | undefined;
  readonly pathStyle: boolean | undefined;
}

export type ArchiveLocation = { readonly kind: 'file'; readonly path: string } | S3Location;

export interface ArchiveSettings {
  readonly url: string;
  /** 0 keeps everything. */
  readonly retentionMs: number;
  /** age public keys; none leaves the objects unencrypted. */
  readonly recipients: readonly string[];
}

/** Undefined if the archive is off. @throws SettingsError */
export function archiveSettings(settings: Settings): ArchiveSettings | undefined {
  const url = settings.text('archive-url');
  if (url === '') {
    const orphan = ['archive-retention', 'archive-recipient'].find((name) => settings.isChanged(name));
    if (orphan !== undefined) throw new SettingsError(`--${orphan} requires --archive-url`);
    return undefined;
  }
  parseArchiveUrl(url);
  const retentionMs = settings.durationMs('archive-retention');
  if (retentionMs !== 0 && retentionMs < MIN_RETENTION_MS) {
    throw new SettingsError('--archive-retention must be 0 or at least 1s');
  }
  const recipients = settings.list('archive-recipient');
  // The error does not quote the value, because it may be a private key.
  if (!recipients.every((recipient) => /^age1[a-z0-9]+$/.test(recipient))) {
    throw new SettingsError('--archive-recipient takes age public keys, which begin with "age1"');
  }
  return { url, retentionMs, recipients };
}

/** @throws SettingsError, without the URL's text, which may contain credentials */
export function parseArchiveUrl(text: string): ArchiveLocation {
  return parseStoreUrl(text, 'archive URL');
}

/** @param setting what the error calls the URL @throws SettingsError */
export function parseStoreUrl(text: string, setting: string): ArchiveLocation {
  try {
    if (!/^(file:\/\/\/|s3:\/\/[^/?])/.test(text)) {
      throw new Error('expected file:///absolute/path or s3://bucket/prefix');
    }
    const url = new URL(text);
    if (url.hash !== '' || (url.protocol === 'file:' && url.search !== '')) {
      throw new Error('write # in a path as %23, and ? as %3F');
    }
    return url.protocol === 'file:' ? { kind: 'file', path: fileURLToPath(url) } : s3Location(url);
  } catch (error) {
    throw new SettingsError(`invalid ${setting}: ${(error as Error).message}`);
  }
}

function s3Location(url: URL): S3Location {
  const { searchParams } = url;
  if (url.username !== '' || url.password !== '') {
    throw new Error('pass credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY');
  }
  if (url.port !== '')
    throw new Error('the host is the bucket; name a server with ?endpoint=http://host:port');
  const unknown = [...searchParams.keys()].find((name) => !S3_PARAMETERS.includes(name));
  if (unknown !== undefined) {
    throw new Error(`unknown parameter ${JSON.stringify(unknown)}; expected ${S3_PARAMETERS.join(', ')}`);
  }
  const endpoint = searchParams.get('endpoint') ?? undefined;
  if (endpoint !== undefined && !(/^https?:\/\/[^@]+$/.test(endpoint) && URL.canParse(endpoint))) {
    throw new Error('endpoint must be an http:// or https:// URL without credentials');
  }
  const style = searchParams.get('path-style');
  if (style !== null && style !== 'true' && style !== 'false') throw new Error('path-style is true or false');
  const folders = url.pathname.split('/').filter((folder) => folder !== '');
  return {
    kind: 's3',
    bucket: url.hostname,
    prefix: folders.map((folder) => `${decodeURIComponent(folder)}/`).join(''),
    endpoint,
    region: searchParams.get('region') ?? undefined,
    pathStyle: style === null ? undefined : style === 'true',
  };
}
