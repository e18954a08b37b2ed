// The credentials for a bucket: fixed keys, or else a session from one of AWS's providers, for which their library is loaded.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { homeDirectory } from '@quorate/host';
import { CREDENTIAL_RENEWAL_MS, CREDENTIAL_REQUEST_MS, S3_STALL_MS } from '../limits.ts';
import type { Credentials, ProviderOptions } from './aws-providers.ts';
import { awsRequest, type Environment, type HttpOptions, PermanentError } from './aws-request.ts';
import { responseError } from './aws-response.ts';

interface Session {
  readonly credentials: Credentials;
  readonly renewAtMs: number;
  readonly expiresAtMs: number;
}

export class S3Credentials {
  readonly #region: string;
  readonly #options: HttpOptions;
  #session: Session | undefined;
  #renewal: Promise<Session> | undefined;

  constructor(region: string, options: HttpOptions) {
    this.#region = region;
    this.#options = options;
  }

  /** Reads the file on every call, so that rotated keys take effect. @throws Error (rejects) */
  async get(): Promise<Credentials> {
    const { environment } = this.#options;
    const given = keysIn(environment);
    if (given !== undefined) return given;
    const path = environment['AWS_SHARED_CREDENTIALS_FILE'] || join(homeDirectory(), '.aws', 'credentials');
    const profile = environment['AWS_PROFILE'] || 'default';
    const stored = keysIn(readProfile(await readFile(path, 'utf8').catch(() => ''), profile));
    if (stored !== undefined) return stored;

    const session = this.#session;
    if (session !== undefined && Date.now() < session.renewAtMs) return session.credentials;
    this.#renewal ??= this.#renew(profile, path).finally(() => {
      this.#renewal = undefined;
    });
    if (session === undefined || Date.now() >= session.expiresAtMs) return (await this.#renewal).credentials;
    // The renewal runs in the background, so that a short outage of the source delays nothing.
    this.#renewal.catch(() => {}); // reported once the session has expired
    return session.credentials;
  }

  /** Drops the session, which S3 has rejected. @returns whether there was one */
  forget(): boolean {
    const had = this.#session !== undefined || this.#renewal !== undefined;
    this.#session = undefined;
    return had;
  }

  #providerOptions(): ProviderOptions {
    return {
      environment: this.#options.environment,
      region: this.#region,
      timeoutMs: CREDENTIAL_REQUEST_MS,
      send: async (request) => {
        const response = await awsRequest(request, this.#options);
        if (response.status >= 300) throw responseError(response);
        return response;
      },
    };
  }

  async #renew(profile: string, path: string): Promise<Session> {
    const { findSource } = await import('./aws-providers.ts');
    const source = await findSource(profile, this.#providerOptions());
    if (source === undefined)
      throw new PermanentError(
        `no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or make the profile [${profile}] readable in ${path} or ~/.aws/config, or set AWS_EC2_METADATA_DISABLED=false to use an EC2 instance's role`,
      );
    const credentials = await this.#inTime(source.fetch).catch((error: Error) => {
      const Failure = error instanceof PermanentError ? PermanentError : Error;
      throw new Failure(`cannot get S3 credentials from ${source.name}: ${error.message.trim()}`);
    });
    const nowMs = Date.now();
    const expiresAtMs = credentials.expiration?.getTime() ?? Number.POSITIVE_INFINITY;
    const renewAtMs = Number.isFinite(expiresAtMs)
      ? expiresAtMs - Math.min(CREDENTIAL_RENEWAL_MS, (expiresAtMs - nowMs) / 2)
      : nowMs + CREDENTIAL_RENEWAL_MS;
    this.#session = { credentials, renewAtMs, expiresAtMs };
    return this.#session;
  }

  /** The library has no time limit for a source as a whole. */
  #inTime<T>(work: (ended: AbortSignal) => Promise<T>): Promise<T> {
    const { signal, stallMs = S3_STALL_MS } = this.#options;
    const ended = new AbortController();
    return new Promise((resolve, reject) => {
      const end = (error?: unknown): void => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', abort);
        reject(error);
        ended.abort();
      };
      const abort = (): void => end(new Error('the request was aborted'));
      const timer = setTimeout(() => end(new Error(`no response within ${stallMs} ms`)), stallMs);
      signal?.addEventListener('abort', abort);
      if (signal?.aborted) abort();
      work(ended.signal).then(resolve).then(end, end);
    });
  }
}

function keysIn(values: Environment): Credentials | undefined {
  const [accessKeyId, secretAccessKey, sessionToken] = [
    'ACCESS_KEY_ID',
    'SECRET_ACCESS_KEY',
    'SESSION_TOKEN',
  ].map((name) => values[`AWS_${name}`]?.trim());
  return accessKeyId && secretAccessKey ? { accessKeyId, secretAccessKey, sessionToken } : undefined;
}

/** The settings of one section of an INI file, with their names in upper case. The library's parser drops a name such as `[my profile]`. */
function readProfile(text: string, profile: string): Environment {
  const values: Record<string, string | undefined> = {};
  let section: string | undefined;
  for (const line of text.split('\n').map((one) => one.trim())) {
    section = /^\[(.*)\]/.exec(line)?.[1]?.trim() ?? section;
    const [, name, value] = /^(\w+)\s*=\s*(\S+)/.exec(line) ?? [];
    if (section === profile && name !== undefined) values[name.toUpperCase()] = value;
  }
  return values;
}
