/** What a v3 command works with: its flags, a client, a printer. */
import type { CallSettings, EtcdClient } from '@quorate/client';
import type { ClientTlsOptions } from '@quorate/wire';
import type { Invocation } from '../cli/command.ts';
import { ExitCode, ExitError } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { stderr } from '../cli/output.ts';
import { CONNECTION_WARNING_DELAY_MS } from '../limits.ts';
import { endpointsOf, openClient, tlsOf } from './client-factory.ts';
import { credentialsOf, type UserAndPassword } from './credentials.ts';
import { explainError } from './explain-error.ts';
import { applyEnvironment, globalFlags } from './global-flags.ts';
import { batched, createPrinter } from './print/create.ts';
import type { Printer } from './print/printer.ts';

export class CommandContext {
  readonly flags: Flags;
  readonly args: readonly string[];
  readonly printer: Printer;
  readonly apiIsDefault: boolean;
  #client: EtcdClient | undefined;

  /**
   * Applies the ETCDCTL_* environment variables to the flags. Throws ExitError for an unknown output format.
   * @param ownFormats further values of --write-out, which the command prints itself
   */
  constructor(invocation: Invocation, ownFormats: readonly string[] = []) {
    this.flags = invocation.flags;
    this.args = invocation.args;
    this.apiIsDefault = invocation.apiIsDefault ?? true;
    applyEnvironment(this.flags, globalFlags, process.env);
    const format = this.flags.string('write-out');
    this.printer = batched(
      createPrinter(
        ownFormats.includes(format) ? 'simple' : format,
        this.flags.bool('hex'),
        this.flags.string('output-version'),
      ),
    );
  }

  /** The client the flags describe; the same at every call. */
  async client(): Promise<EtcdClient> {
    this.#client ??= await this.newClient(await endpointsOf(this.flags));
    return this.#client;
  }

  /** The client of a command that retries silently. If the first connection fails, the cause goes to standard error. */
  async retryingClient(): Promise<EtcdClient> {
    const client = await this.client();
    const warn = (): void => {
      if (client.connectionError !== undefined)
        stderr.write(`warning: no connection: ${client.connectionError}\n`);
    };
    setTimeout(warn, this.flags.durationMs('dial-timeout') + CONNECTION_WARNING_DELAY_MS).unref();
    return client;
  }

  /** Creates a separate client for the given endpoints, and authenticates it if there are credentials. Throws ExitError. */
  async newClient(endpoints: readonly string[]): Promise<EtcdClient> {
    const credentials = await this.credentials();
    const client = openClient(endpoints, this.tls(), credentials, this.flags);
    if (credentials !== undefined) {
      const timeoutMs = this.flags.durationMs('dial-timeout') || this.flags.durationMs('command-timeout');
      await this.call(client.authenticate({ timeoutMs }), ExitCode.BadConnection);
    }
    return client;
  }

  tls(): ClientTlsOptions | undefined {
    return tlsOf(this.flags);
  }

  #credentials: Promise<UserAndPassword | undefined> | undefined;

  credentials(): Promise<UserAndPassword | undefined> {
    this.#credentials ??= credentialsOf(this.flags);
    return this.#credentials;
  }

  endpoints(): Promise<readonly string[]> {
    return endpointsOf(this.flags);
  }

  /** Settings of calls that --command-timeout limits. */
  get limited(): CallSettings {
    return { timeoutMs: this.flags.durationMs('command-timeout') };
  }

  /** Awaits a call. If it fails, the command exits with `code`. `wrap` may rewrite the message. */
  async call<T>(
    promise: Promise<T>,
    code: ExitCode = ExitCode.Error,
    wrap: (message: string) => string = (message) => message,
  ): Promise<T> {
    try {
      return await promise;
    } catch (error) {
      if (error instanceof ExitError) throw error;
      throw new ExitError(code, wrap(explainError(error)));
    }
  }

  /** Closes the client. */
  close(): void {
    this.#client?.close();
  }
}
