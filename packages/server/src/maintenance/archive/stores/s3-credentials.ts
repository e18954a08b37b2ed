// Credentials from the AWS_* variables, the credentials file or a web identity token. No metadata service is ever asked.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { homeDirectory } from '@quorate/host';
import { type Environment, PermanentError } from './aws-request.ts';
import type { WebIdentity } from './web-identity.ts';

export interface S3Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/** Reads the file on every call, so that rotated keys take effect. @throws Error (rejects) */
export async function findCredentials(
  environment: Environment,
  webIdentity: WebIdentity,
): Promise<S3Credentials> {
  const given = credentialsIn(environment);
  if (given !== undefined) return given;
  const path = environment['AWS_SHARED_CREDENTIALS_FILE'] || join(homeDirectory(), '.aws', 'credentials');
  const profile = environment['AWS_PROFILE'] || 'default';
  const stored = credentialsIn(readProfile(await readFile(path, 'utf8').catch(() => ''), profile));
  if (stored !== undefined) return stored;
  const tokenFile = environment['AWS_WEB_IDENTITY_TOKEN_FILE'];
  if (tokenFile) return webIdentity.credentials(tokenFile);
  throw new PermanentError(
    `no S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN, or make the profile [${profile}] readable in ${path}`,
  );
}

function credentialsIn(values: Environment): S3Credentials | undefined {
  const [accessKeyId, secretAccessKey, sessionToken] = [
    'ACCESS_KEY_ID',
    'SECRET_ACCESS_KEY',
    'SESSION_TOKEN',
  ].map((name) => values[`AWS_${name}`]?.trim());
  if (!accessKeyId || !secretAccessKey) return undefined;
  return { accessKeyId, secretAccessKey, ...(sessionToken ? { sessionToken } : {}) };
}

/** The settings of one section of an INI file, with their names in upper case. */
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
