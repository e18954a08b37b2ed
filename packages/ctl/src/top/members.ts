/** Polls each member for its activity independently, so that a frozen member does not delay the others. */

import { type Activity, readActivity } from '@quorate/admin';
import {
  type CallSettings,
  describeError,
  type EtcdClient,
  GrpcCode,
  hasCode,
  hasReason,
} from '@quorate/client';
import { TopResponse, toJson } from '@quorate/proto';
import { badArgs, ExitCode } from '../cli/exit.ts';
import type { CommandContext } from '../v3/context.ts';
import { isProxyList } from '../v3/proxy-list.ts';

export interface Target {
  readonly name: string;
  /** Tried in this order. Empty for a member that has never started. */
  readonly urls: readonly string[];
}

export interface Report {
  readonly name: string;
  /** `unsupported`: Go etcd. */
  readonly state: 'ok' | 'unsupported' | 'failed' | 'waiting';
  readonly error?: string;
  readonly activity?: Activity;
  /** The state of the witness in the member's words. Undefined without --witness-url. */
  readonly witness?: string | undefined;
  /** The member ID, used to detect two endpoints that belong to the same member. */
  readonly id?: bigint | undefined;
}

export async function findTargets(context: CommandContext): Promise<Target[]> {
  if (!context.flags.bool('cluster'))
    return (await context.endpoints()).map((url) => ({ name: url, urls: [url] }));
  const client = await context.client();
  const { members } = await context.call(
    client.cluster.memberList({ linearizable: false }, context.limited),
    ExitCode.Error,
    (message) => `failed to list the members: ${message}`,
  );
  if (isProxyList(members))
    throw badArgs('--cluster needs the endpoint of a member, because a proxy does not list the members');
  return members
    .map(({ ID, name, clientURLs }) => ({ name: name || ID.toString(16), urls: clientURLs }))
    .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
}

/** Prints nothing, because the live view owns the terminal. */
function reasonOf(error: unknown): string {
  const { message } = error as Error;
  if (message.startsWith('no connection: '))
    return message.replace(/^no connection: .*desc = ("?)(.*)\1$/, 'no connection: $2');
  const needsRoot = hasReason(error, 'permissionDenied') || hasReason(error, 'userEmpty');
  return describeError(error) + (needsRoot ? '; top needs a user with the root role' : '');
}

export function failureOf(name: string, error: unknown): Report {
  return hasCode(error, GrpcCode.Unimplemented)
    ? { name, state: 'unsupported', error: 'no data; Go etcd does not collect it' }
    : { name, state: 'failed', error: reasonOf(error) };
}

/** Never rejects. */
async function ask(client: EtcdClient, { name, urls }: Target, settings: CallSettings): Promise<Report> {
  let report: Report = { name, state: 'failed', error: 'it has never started' };
  for (const url of urls) {
    try {
      const response = await client.maintenance.top(url, settings);
      const activity = readActivity(JSON.parse(toJson(TopResponse, response)), name);
      return {
        name,
        state: 'ok',
        activity,
        witness: response.witness || undefined,
        id: response.header?.memberId,
      };
    } catch (error) {
      report = failureOf(name, error);
    }
  }
  return report;
}

/** The latest report of one member. */
export class MemberPoll {
  report: Report;
  readonly #ask: () => Promise<Report>;
  #running: Promise<void> | undefined;

  constructor(client: EtcdClient, target: Target, settings: CallSettings) {
    this.report = { name: target.name, state: 'waiting', error: 'no response yet' };
    this.#ask = () => ask(client, target, settings);
  }

  /** Sends a request, unless one is still unanswered. */
  refresh(): Promise<void> {
    this.#running ??= this.#ask().then((report) => {
      this.report = report;
      this.#running = undefined;
    });
    return this.#running;
  }
}
