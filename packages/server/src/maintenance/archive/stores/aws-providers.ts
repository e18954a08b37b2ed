// Chooses among the credential providers of AWS's library. The library's default chain would ask the instance metadata service unbidden,
// prefer a profile to the variables, and hide a source's failure behind the next source.
// The commands load this file as a separate script, so it imports only types from the rest of Quorate.
import { AsyncLocalStorage } from 'node:async_hooks';
import { type ExecOptions, exec } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { fromHttp, fromIni, fromInstanceMetadata } from '@aws-sdk/credential-providers';
import { getDefaultRoleAssumerWithWebIdentity } from '@aws-sdk/nested-clients/sts';
import type { BufferedResponse } from '@quorate/wire';
import { externalDataInterceptor, loadSharedConfigFiles } from '@smithy/core/config';
import type { Environment, HttpRequest } from './aws-request.ts';

export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string | undefined;
  readonly expiration?: Date | undefined;
}

export interface ProviderOptions {
  readonly environment: Environment;
  readonly region: string;
  /** For each request to the container's or the instance's endpoint. */
  readonly timeoutMs: number;
  /** Sends the requests to STS and SSO, so that they have the bucket's CAs and limits. It rejects for an error response. */
  send(request: HttpRequest): Promise<BufferedResponse>;
}

export interface Source {
  /** What errors call it. */
  readonly name: string;
  /** @param signal ends a `credential_process` */
  fetch(signal: AbortSignal): Promise<Credentials>;
}

/** What the library passes to a request handler. */
interface LibraryRequest extends Pick<HttpRequest, 'method'> {
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  readonly path: string;
  readonly query?: Record<string, string>;
  readonly headers: Record<string, string>;
  readonly body?: string | Uint8Array;
}

/** The settings that make a profile a source of credentials. */
const SOURCE_SETTING =
  /^(aws_access_key_id|role_arn|credential_(process|source)|sso_role_name|login_session)$/;

// The library must not write to a member's log.
const logger = { debug() {}, info() {}, warn() {}, error() {} };

// The library fails for a user who has neither HOME nor an entry in the user database, as in some containers.
try {
  homedir();
} catch {
  process.env['HOME'] = '/';
}

// The library takes no signal, and would leave one hung `credential_process` behind for each attempt.
const signals = new AsyncLocalStorage<AbortSignal>();
externalDataInterceptor.interceptToken(
  'exec',
  (command: string, options: ExecOptions, done: (error: Error | null, result: object) => void) =>
    exec(command, { ...options, signal: signals.getStore() }, (error, stdout) => done(error, { stdout })),
);

function clientConfigOf({ send }: ProviderOptions) {
  const handle = async ({ protocol, hostname, port, path, query, method, headers, body }: LibraryRequest) => {
    const url = new URL(`${protocol}//${hostname}${port ? `:${port}` : ''}${path}`);
    url.search = String(new URLSearchParams(query));
    const response = await send({ method, url: url.href, headers, ...(body && { body: Buffer.from(body) }) });
    return { response: { statusCode: response.status, headers: response.headers, body: response.body } };
  };
  // The caller retries. The defaults mode `auto` would ask the instance metadata service.
  return { requestHandler: { handle }, maxAttempts: 1, defaultsMode: 'standard', logger } as const;
}

/** The first source that is configured, apart from fixed keys. */
export async function findSource(profile: string, options: ProviderOptions): Promise<Source | undefined> {
  const { environment, region, timeoutMs } = options;
  const clientConfig = clientConfigOf(options);
  const mayAskInstance = environment['AWS_EC2_METADATA_DISABLED'] === 'false';
  const http = { timeout: timeoutMs, maxRetries: 0, logger };
  const assumeRole = getDefaultRoleAssumerWithWebIdentity({ ...clientConfig, region });

  const tokenFile = environment['AWS_WEB_IDENTITY_TOKEN_FILE'];
  if (tokenFile) {
    const role = environment['AWS_ROLE_ARN'];
    const fetch = async (): Promise<Credentials> => {
      if (!role) throw new Error('AWS_ROLE_ARN is not set');
      // The kubelet rotates the token, so it is read for every session.
      const token = await readFile(tokenFile, 'utf8');
      const session = environment['AWS_ROLE_SESSION_NAME'] || 'quorate';
      return assumeRole({ RoleArn: role, RoleSessionName: session, WebIdentityToken: token.trim() });
    };
    return { name: `AWS_WEB_IDENTITY_TOKEN_FILE${role ? ` for the role ${role}` : ''}`, fetch };
  }

  const files = await loadSharedConfigFiles({ ignoreCache: true });
  const settingsOf = (name: string) => ({ ...files.configFile[name], ...files.credentialsFile[name] });
  if (Object.keys(settingsOf(profile)).some((setting) => SOURCE_SETTING.test(setting))) {
    const fetch = async (): Promise<Credentials> => {
      // Iterating a set visits what is added meanwhile.
      const chain = new Set([profile]);
      for (const name of chain) {
        const settings = settingsOf(name);
        if (settings['credential_source'] === 'Ec2InstanceMetadata' && !mayAskInstance)
          throw new Error(
            'set AWS_EC2_METADATA_DISABLED=false to allow credential_source Ec2InstanceMetadata',
          );
        chain.add(settings['source_profile'] ?? name);
      }
      return fromIni({
        ignoreCache: true,
        ...http,
        profile,
        clientConfig,
        parentClientConfig: { region },
        roleAssumerWithWebIdentity: assumeRole,
      })();
    };
    return { name: `the profile ${profile}`, fetch: (signal) => signals.run(signal, fetch) };
  }

  if (
    environment['AWS_CONTAINER_CREDENTIALS_RELATIVE_URI'] ||
    environment['AWS_CONTAINER_CREDENTIALS_FULL_URI']
  )
    return { name: "the container's credentials endpoint", fetch: async () => fromHttp(http)() };
  if (mayAskInstance)
    return { name: 'the instance metadata service', fetch: () => fromInstanceMetadata(http)() };
  return undefined;
}
