/** Dialing one endpoint and logging in. The client does both, and so does a member that looks for its cluster. */
import { services } from '@quorate/proto';
import type { ClientTlsOptions, ConnectOptions, Target } from '@quorate/wire';
import { KEEPALIVE_TIME_MIN_MS } from '../common/limits.ts';
import { PasswordForms } from '../common/password-forms.ts';
import type { Endpoint } from './endpoint.ts';
import { hasReason } from './request-error.ts';

export interface ChannelSettings {
  readonly tls: ClientTlsOptions | undefined;
  /** Whether an endpoint without a scheme uses TLS. Default: whether `tls` is given. */
  readonly secure?: boolean;
  /** Silence after which an open connection is probed; 0: never. */
  readonly keepaliveTimeMs: number;
  /** Time a probed connection has to answer. */
  readonly keepaliveTimeoutMs: number;
}

/** Opens a channel with `dial`. The endpoint's scheme overrides the settings' choice of TLS. */
export function openChannel<Channel>(
  dial: (target: Target, options: ConnectOptions) => Channel,
  endpoint: Endpoint,
  { tls, secure = tls !== undefined, keepaliveTimeMs, keepaliveTimeoutMs }: ChannelSettings,
  options: Omit<ConnectOptions, 'tls' | 'limits'>,
): Channel {
  const keepaliveIntervalMs = Math.max(KEEPALIVE_TIME_MIN_MS, keepaliveTimeMs);
  return dial(endpoint.target, {
    ...options,
    tls: (endpoint.secure ?? secure) ? (tls ?? {}) : undefined,
    limits: keepaliveTimeMs > 0 ? { keepaliveIntervalMs, keepaliveTimeoutMs } : undefined,
  });
}

/** @returns the user's token; undefined while auth is disabled @throws what `send` throws (rejects) */
export async function logIn(
  send: (path: string, request: Uint8Array) => Promise<Uint8Array>,
  name: string,
  password: string,
  forms = new PasswordForms(),
): Promise<string | undefined> {
  const { path, request, response } = services.Auth.Authenticate;
  const [first, second] = forms.of(password);
  try {
    const bytes = await send(path, request.encode({ name, password: first })).catch(
      async (error: unknown) => {
        if (second === undefined || !hasReason(error, 'authFailed')) throw error;
        const accepted = await send(path, request.encode({ name, password: second }));
        forms.accept(second);
        return accepted;
      },
    );
    return response.decode(bytes).token;
  } catch (error) {
    if (hasReason(error, 'authNotEnabled')) return undefined;
    throw error;
  }
}
