/** The files of one member in a bundle. None of them needs a quorum. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { MemberFacts } from '@quorate/admin';
import { describeError, type EtcdClient, parseEndpoint } from '@quorate/client';
import { printableEndpoints } from '../../cli/advice.ts';
import { httpGet, type Page } from '../../http-get.ts';
import { BUNDLE_PROFILE_SECONDS, BUNDLE_SAMPLE_INTERVAL_MS } from '../../limits.ts';
import { openClient } from '../../v3/client-factory.ts';
import type { CommandContext } from '../../v3/context.ts';
import { anonymousClient } from '../anonymous.ts';
import { scrapeMember } from '../scrape.ts';
import { allowedError, allowedFields, allowedFlags } from './allowed.ts';

export type Content = string | Uint8Array;

export interface Collected {
  readonly files: Record<string, Content>;
  /** What could not be collected, each with its reason. */
  readonly missing: string[];
}

/** An error whose message is written in this file, and can therefore go into the bundle unfiltered. */
class Unavailable extends Error {}

export const asJson = (value: unknown): string => `${JSON.stringify(value, undefined, 2)}\n`;

function successful(page: Page): Page {
  if (page.status !== 200) throw new Error(`HTTP ${page.status}: ${page.text}`);
  return page;
}

export async function collectMember(
  context: CommandContext,
  { id, url, httpUrl, metrics, error, waiting }: MemberFacts,
  filter: (page: string) => string,
): Promise<Collected> {
  if (url === undefined || metrics === undefined) {
    const reason = waiting
      ? `its state is ${waiting.state}`
      : error
        ? allowedError(error)
        : 'its URL is unknown';
    return { files: {}, missing: [`all files: ${reason}`] };
  }
  const { flags } = context;
  const { files, missing }: Collected = { files: {}, missing: [] };
  const timeoutMs = flags.durationMs('command-timeout');
  const settings = { tls: context.tls(), timeoutMs };
  const isSecure = (one: string): boolean =>
    parseEndpoint(printableEndpoints([one])).secure ?? settings.tls !== undefined;
  // Credentials that were given for TLS endpoints are never sent to a plain-text URL that a member advertises.
  const mayLogIn = [url, httpUrl ?? url].every(isSecure) || !(await context.endpoints()).every(isSecure);
  const credentials = await context.credentials();

  const readStatus = async (): Promise<Content> => {
    const ask = (client: EtcdClient) =>
      client.maintenance.status(url, { timeoutMs }).finally(() => client.close());
    // Try without credentials first, because Go etcd cannot authenticate a user without a quorum.
    const status = await ask(anonymousClient(url, settings)).catch((refusal: unknown) => {
      if (!mayLogIn) throw refusal;
      return ask(openClient([url], settings.tls, credentials, flags));
    });
    const { header, version, storageVersion, errors } = status;
    return asJson({
      ...allowedFields(header),
      ...allowedFields(status),
      version,
      storageVersion,
      errors: errors.map(allowedError),
    });
  };

  const readSettings = async (): Promise<Content> => {
    const page = successful(await httpGet(httpUrl ?? url, '/debug/vars', settings));
    const vars = JSON.parse(page.text) as { cmdline: string[]; settings?: unknown };
    if (vars.settings === undefined)
      missing.push('settings from variables or a config file: the member shows only its command line');
    return asJson({ flags: allowedFlags(vars.cmdline), effective: allowedFields(vars.settings) });
  };

  const readProfile = async (name: string): Promise<Content> => {
    const get = (headers: Record<string, string>): Promise<Page> =>
      httpGet(httpUrl ?? url, `/debug/pprof/${name}`, {
        ...settings,
        headers,
        timeoutMs: timeoutMs && timeoutMs + 2000 * BUNDLE_PROFILE_SECONDS,
      });
    const Authorization = credentials
      ? `Basic ${Buffer.from(`${credentials.username}:${credentials.password}`).toString('base64')}`
      : flags.string('auth-jwt-token');
    let page = await get({});
    if (page.status === 401 && mayLogIn && Authorization !== '') page = await get({ Authorization });
    if (page.status === 401) throw new Unavailable('it needs the root role');
    if (page.status === 404) throw new Unavailable('the member does not serve profiles; see --enable-pprof');
    const { body } = successful(page);
    if (body[0] !== 0x1f || body[1] !== 0x8b) throw new Unavailable('the response is not a profile');
    return body;
  };

  const readMetrics = async (): Promise<Content> => {
    const later = await scrapeMember(id, httpUrl ?? url, settings);
    if (later?.metrics === undefined) throw new Error(later?.error ?? 'other members respond there instead');
    return `# Sampled at ${new Date().toISOString()}\n${filter(later.metrics.text)}`;
  };

  const add = async (name: string, read: () => Promise<Content>): Promise<void> => {
    try {
      files[name] = await read();
    } catch (failure) {
      missing.push(
        `${name}: ${failure instanceof Unavailable ? failure.message : allowedError(describeError(failure))}`,
      );
    }
  };

  await add('metrics-1.txt', readMetrics);
  const interval = sleep(BUNDLE_SAMPLE_INTERVAL_MS);
  await add('status.json', readStatus);
  await add('settings.json', readSettings);
  await add('cpu.pb.gz', () => readProfile(`profile?seconds=${BUNDLE_PROFILE_SECONDS}`));
  await add('heap.pb.gz', () => readProfile('heap'));
  await interval;
  await add('metrics-2.txt', readMetrics);
  return { files, missing };
}
