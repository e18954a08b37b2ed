// Parses `--auth-token`, `--auth-token-ttl` and `--bcrypt-cost`. Errors name options, not values, in case a secret was pasted.
import type { AuthSettings, JwtSettings } from '../contracts/auth-settings.ts';
import { parseGoDuration } from './go-values.ts';
import { type Settings, SettingsError } from './settings.ts';

const JWT_OPTIONS = ['sign-method', 'pub-key', 'priv-key', 'ttl'];
const SIGN_METHODS = /^((RS|PS|ES|HS)(256|384|512)|EdDSA)$/;

/** Zero or an empty text selects the default. @throws SettingsError */
export function authSettings(settings: Settings): AuthSettings {
  const [type, ...options] = (settings.text('auth-token') || 'simple').split(',');
  if (type !== 'simple' && type !== 'jwt')
    throw new SettingsError("--auth-token must start with 'simple' or 'jwt'");
  return {
    bcryptCost: settings.int('bcrypt-cost') || 10,
    simpleTokenTtlMs: (settings.int('auth-token-ttl') || 300) * 1000,
    ...(type === 'jwt' ? { jwt: jwtSettings(options) } : {}),
  };
}

function jwtSettings(options: readonly string[]): JwtSettings {
  const values = new Map<string, string>();
  for (const [index, option] of options.entries()) {
    const [, name = '', value = ''] = /^([^=]*)=(.*)$/.exec(option) ?? [];
    if (!JWT_OPTIONS.includes(name)) {
      throw new SettingsError(
        `--auth-token: option ${index + 1} must be NAME=VALUE with one of the names ${JWT_OPTIONS.join(', ')}`,
      );
    }
    if (values.has(name)) throw new SettingsError(`--auth-token: ${name} is given twice`);
    values.set(name, value);
  }
  const signMethod = values.get('sign-method') ?? '';
  if (!SIGN_METHODS.test(signMethod)) {
    throw new SettingsError(
      '--auth-token: sign-method must be EdDSA, or RS, PS, ES or HS followed by 256, 384 or 512',
    );
  }
  const ttlMs = parseGoDuration(values.get('ttl') || '5m');
  if (ttlMs === undefined || ttlMs <= 0) {
    throw new SettingsError('--auth-token: ttl must be a positive duration, such as 10m');
  }
  return {
    signMethod,
    publicKeyFile: values.get('pub-key') || undefined,
    privateKeyFile: values.get('priv-key') || undefined,
    ttlMs,
  };
}
