/** Passwords and TLS material that are given as functions, so that they can be rotated. */

import { systemClock } from '@quorate/base';
import { type ClientTlsOptions, setPausableTimeout } from '@quorate/wire';
import { abortable } from './abort.ts';
import { SECRET_TIMEOUT_MS } from './limits.ts';

/** A value, or a function that returns the current one each time it is needed. */
export type Secret<T> = T | (() => T | Promise<T>);

type Material = 'ca' | 'cert' | 'key' | 'pfx' | 'passphrase' | 'crl';
const MATERIAL: readonly Material[] = ['ca', 'cert', 'key', 'pfx', 'passphrase', 'crl'];

/** TLS options that a function returns together, or whose certificates and keys are functions. */
export type TlsSource =
  | Secret<ClientTlsOptions>
  | (Omit<ClientTlsOptions, Material> & { readonly [Name in Material]?: Secret<ClientTlsOptions[Name]> });

async function read<T>(option: string, secret: Secret<T>, type?: 'string' | 'object'): Promise<T> {
  if (typeof secret !== 'function') return secret;
  const timeout = new AbortController();
  const timer = setPausableTimeout(systemClock, SECRET_TIMEOUT_MS, () =>
    timeout.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
  );
  try {
    const value = await abortable(timeout.signal, Promise.resolve((secret as () => T | Promise<T>)()));
    // A forgotten `return` must not turn off TLS, or fall back to the system's CAs.
    if (value === undefined || value === null) throw new TypeError('it returned nothing');
    if (type !== undefined && typeof value !== type) throw new TypeError(`it returned no ${type}`);
    return value;
  } catch (cause) {
    const reason = timeout.signal.aborted ? `no result within ${SECRET_TIMEOUT_MS} ms` : String(cause);
    throw new Error(`the function of the option "${option}" failed: ${reason}`, { cause });
  } finally {
    timer.cancel();
  }
}

export function readPassword(password: Secret<string>): Promise<string> {
  return read('password', password, 'string');
}

export function isFixedTls(source: TlsSource | undefined): source is ClientTlsOptions | undefined {
  return typeof source !== 'function' && MATERIAL.every((name) => typeof source?.[name] !== 'function');
}

export async function readTls(source: TlsSource | undefined): Promise<ClientTlsOptions | undefined> {
  let tls = (await read<unknown>('tls', source, 'object')) as ClientTlsOptions | undefined;
  for (const name of MATERIAL)
    if (typeof tls?.[name] === 'function') tls = { ...tls, [name]: await read(`tls.${name}`, tls[name]) };
  return tls;
}
