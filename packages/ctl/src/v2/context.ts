/** What a v2 command works with: the global flags, its own flags, a client. */
import { etcdctlCommand } from '@quorate/admin/printed-command';
import { withoutUserInfo } from '@quorate/base';
import { NoEndpointsError, V2Client, V2ClusterError, V2DeadlineError } from '@quorate/client';
import type { ClientTlsOptions } from '@quorate/wire';
import { printableEndpoints, programOf } from '../cli/advice.ts';
import { ExitError } from '../cli/exit.ts';
import { stderr } from '../cli/output.ts';
import { askSecret, warnIfOdd } from '../cli/stdin.ts';
import { commandTls } from '../cli/tls.ts';
import { discoverEndpoints } from '../v3/discovery.ts';
import type { GoFlags } from './go-flags.ts';

/** Exit codes of etcdctl's v2 commands. */
export const V2Exit = {
  Success: 0,
  BadArgs: 1,
  BadConnection: 2,
  BadAuth: 3,
  ServerError: 4,
  ClusterNotHealthy: 5,
} as const;

const DEFAULT_ENDPOINTS = 'http://127.0.0.1:2379,http://127.0.0.1:4001';

/** Ends the command with a message of its own, without `Error: `. */
export function plainFailure(message: string, code: number = V2Exit.BadArgs): ExitError {
  return new ExitError(code, message, { labelled: false });
}

/** Awaits a call; its failure ends the command with the bare message. */
export async function plainly<T>(call: Promise<T>, before = ''): Promise<T> {
  try {
    return await call;
  } catch (error) {
    throw plainFailure(before + (error as Error).message);
  }
}

/** Creates an exit error in etcdctl's format: `Error:  ` and the message, followed by the error from each endpoint. */
export function failure(code: number, error: unknown): ExitError {
  const message = error instanceof Error ? error.message : String(error);
  const details =
    error instanceof V2ClusterError
      ? error.reasons.map((reason, i) => `\nerror #${i}: ${reason}\n`).join('')
      : '';
  return new ExitError(code, `Error:  ${message}${details}`, { labelled: false });
}

export class V2Context {
  readonly global: GoFlags;
  readonly flags: GoFlags;
  readonly args: readonly string[];

  constructor(global: GoFlags, flags: GoFlags, args: readonly string[]) {
    this.global = global;
    this.flags = flags;
    this.args = args;
  }

  get output(): string {
    return this.global.string('output');
  }

  /** A deadline --total-timeout from now. */
  get limited(): { deadlineMs: number } {
    const timeout = this.global.durationMs('total-timeout');
    return { deadlineMs: performance.now() + timeout };
  }

  /** A client whose endpoints are synced with the member list, unless --no-sync is given. Throws ExitError. */
  async client(): Promise<V2Client> {
    const client = await this.clientWithoutSync();
    const debug = this.global.bool('debug');
    if (!this.global.bool('no-sync')) {
      const given = client.endpoints.join(',');
      if (debug) stderr.write(`start to sync cluster using endpoints(${withoutUserInfo(String(given))})\n`);
      try {
        await client.sync(this.limited);
      } catch (error) {
        if (error instanceof NoEndpointsError) {
          stderr.write(
            `etcd cluster has no published client endpoints.\n` +
              `Try '--no-sync' if you want to access non-published client endpoints(${given}).\n`,
          );
          throw failure(V2Exit.ServerError, error);
        }
        if (isConnectionError(error)) throw failure(V2Exit.BadConnection, error);
        // Ignore other errors, because the given endpoints may still work.
      }
      if (debug) stderr.write(`got endpoints(${client.endpoints.join(',')}) after sync\n`);
    }
    if (debug) stderr.write(`Cluster-Endpoints: ${client.endpoints.join(', ')}\n`);
    return client;
  }

  /** A client of the endpoints given. Throws ExitError. */
  async clientWithoutSync(): Promise<V2Client> {
    const endpoints = await this.#endpoints();
    const credentials = await this.#credentials();
    try {
      return new V2Client({
        endpoints,
        tls: this.tls(),
        ...credentials,
        headerTimeoutMs: this.global.durationMs('timeout'),
        onRequest: this.global.bool('debug')
          ? (command) => stderr.write(`cURL Command: ${command}\n`)
          : undefined,
      });
    } catch (error) {
      if (error instanceof ExitError) throw error;
      throw plainFailure((error as Error).message);
    }
  }

  async #endpoints(): Promise<string[]> {
    const domain = this.#setting('discovery-srv', 'ETCDCTL_DISCOVERY_SRV');
    if (domain !== '') {
      const insecure =
        this.global.bool('insecure-discovery') || (process.env['ETCDCTL_INSECURE_DISCOVERY'] ?? '') !== '';
      const found = await discoverEndpoints(
        domain,
        process.env['ETCDCTL_DISCOVERY_SRV_NAME'] ?? '',
        insecure,
      );
      if (found.length > 0) return found;
    }
    const given =
      this.#setting('endpoints', 'ETCDCTL_ENDPOINTS') ||
      this.#setting('endpoint', 'ETCDCTL_ENDPOINT') ||
      this.#setting('peers', 'ETCDCTL_PEERS') ||
      DEFAULT_ENDPOINTS;
    // Lists made by scripts may end in a comma.
    const endpoints = given.split(',').map((endpoint) => endpoint.trim());
    return endpoints
      .filter((endpoint) => endpoint !== '')
      .map((endpoint) => (endpoint.includes('://') ? endpoint : `http://${endpoint}`));
  }

  /** A v2 command for the user to run next, with this command's endpoints, certificates and user name. */
  async advice(words: readonly string[]): Promise<string> {
    const connection = {
      program: programOf('etcdctl'),
      flags: {
        endpoints: printableEndpoints(await this.#endpoints()),
        cacert: this.#setting('ca-file', 'ETCDCTL_CA_FILE'),
        cert: this.#setting('cert-file', 'ETCDCTL_CERT_FILE'),
        key: this.#setting('key-file', 'ETCDCTL_KEY_FILE'),
      },
    };
    const [username = ''] = this.#setting('username', 'ETCDCTL_USERNAME').split(':');
    return etcdctlCommand(connection, words, { api: 2, flags: { username } });
  }

  /** A flag, or the environment variable that stands in for it. */
  #setting(flag: string, variable: string): string {
    return this.global.string(flag) || (process.env[variable] ?? '');
  }

  /** TLS settings of the certificate flags. Throws ExitError. */
  tls(): ClientTlsOptions {
    const ca = this.#setting('ca-file', 'ETCDCTL_CA_FILE');
    const cert = this.#setting('cert-file', 'ETCDCTL_CERT_FILE');
    const key = this.#setting('key-file', 'ETCDCTL_KEY_FILE');
    return commandTls({ caFile: ca, certFile: cert, keyFile: key }, plainFailure);
  }

  async #credentials(): Promise<{ username?: string; password?: string }> {
    const given = this.#setting('username', 'ETCDCTL_USERNAME');
    return given === '' ? {} : splitUser(given, 'Password: ');
  }
}

/** Follows etcdctl: a timeout for the response headers is not a connection error, because the endpoint may still work. */
function isConnectionError(error: unknown): boolean {
  if (error instanceof V2DeadlineError) return true;
  if (!(error instanceof V2ClusterError)) return false;
  return error.unreachable && !error.reasons.includes('request timed out');
}

/** Splits `name:password`; asks for a missing password. */
export async function splitUser(
  text: string,
  prompt: string,
): Promise<{ username: string; password: string }> {
  const colon = text.indexOf(':');
  if (colon !== -1) return { username: text.slice(0, colon), password: text.slice(colon + 1) };
  return { username: text, password: warnIfOdd(await askSecret(prompt)) };
}
