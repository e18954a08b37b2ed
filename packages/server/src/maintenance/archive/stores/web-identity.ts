// Exchanges a web identity token for temporary credentials (STS AssumeRoleWithWebIdentity), as pods on EKS do.
import { readFile } from 'node:fs/promises';
import { CREDENTIAL_RENEWAL_MS } from '../limits.ts';
import { awsRequest, type HttpOptions, PermanentError } from './aws-request.ts';
import { awsEndpoint, responseError, xmlTexts } from './aws-response.ts';
import type { S3Credentials } from './s3-credentials.ts';

interface Session {
  readonly credentials: S3Credentials;
  readonly renewAtMs: number;
  readonly expiresAtMs: number;
}

export class WebIdentity {
  readonly #region: string;
  readonly #options: HttpOptions;
  #session: Session | undefined;
  #renewal: Promise<Session> | undefined;

  constructor(region: string, options: HttpOptions) {
    this.#region = region;
    this.#options = options;
  }

  /** Renews the session in the background before it expires, so that a short outage of STS delays nothing. */
  async credentials(tokenFile: string): Promise<S3Credentials> {
    const session = this.#session;
    if (session !== undefined && Date.now() < session.renewAtMs) return session.credentials;
    this.#renewal ??= this.#assumeRole(tokenFile).finally(() => {
      this.#renewal = undefined;
    });
    if (session === undefined || Date.now() >= session.expiresAtMs) return (await this.#renewal).credentials;
    this.#renewal.catch(() => {}); // reported once the session has expired
    return session.credentials;
  }

  /** Drops the session, which S3 has rejected. @returns whether there was one */
  forget(): boolean {
    const had = this.#session !== undefined || this.#renewal !== undefined;
    this.#session = undefined;
    return had;
  }

  async #assumeRole(tokenFile: string): Promise<Session> {
    const { environment } = this.#options;
    const role = environment['AWS_ROLE_ARN'];
    if (!role) throw new PermanentError('AWS_WEB_IDENTITY_TOKEN_FILE is set, but AWS_ROLE_ARN is not');
    // The kubelet rotates the token, so it is read for every session.
    const token = await readFile(tokenFile, 'utf8').catch(({ message }: Error) => {
      throw new PermanentError(`cannot read AWS_WEB_IDENTITY_TOKEN_FILE: ${message}`);
    });
    const url =
      environment['AWS_ENDPOINT_URL_STS'] ||
      environment['AWS_ENDPOINT_URL'] ||
      awsEndpoint('sts', this.#region);
    const form = new URLSearchParams({
      Action: 'AssumeRoleWithWebIdentity',
      Version: '2011-06-15',
      RoleArn: role,
      RoleSessionName: environment['AWS_ROLE_SESSION_NAME'] || 'quorate',
      WebIdentityToken: token.trim(),
    });
    try {
      const headers = { 'content-type': 'application/x-www-form-urlencoded' };
      const body = Buffer.from(String(form));
      const response = await awsRequest({ method: 'POST', url, headers, body }, this.#options);
      if (response.status >= 300) throw responseError(response);
      this.#session = parseSession(String(response.body));
      return this.#session;
    } catch (error) {
      (error as Error).message = `cannot assume the role ${role} at ${url}: ${(error as Error).message}`;
      throw error;
    }
  }
}

function parseSession(xml: string): Session {
  const textsOf = xmlTexts(xml);
  const [accessKeyId, secretAccessKey, sessionToken, expiration = ''] = [
    'AccessKeyId',
    'SecretAccessKey',
    'SessionToken',
    'Expiration',
  ].map((tag) => textsOf(tag)[0]?.trim());
  const expiresAtMs = Date.parse(expiration);
  if (!accessKeyId || !secretAccessKey || !sessionToken || Number.isNaN(expiresAtMs))
    throw new PermanentError('the response holds no credentials');
  const renewAtMs = expiresAtMs - Math.min(CREDENTIAL_RENEWAL_MS, (expiresAtMs - Date.now()) / 2);
  return { credentials: { accessKeyId, secretAccessKey, sessionToken }, renewAtMs, expiresAtMs };
}
