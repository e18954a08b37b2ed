/** TLS for the commands of both APIs. */
import { type ClientTlsOptions, type ClientTlsSettings, clientTls, TlsError } from '@quorate/tls';
import { stderr } from './output.ts';

/** Loads the TLS options, and prints warnings on stderr. If a file is unusable, throws the error that `fail` creates. */
export function commandTls(settings: ClientTlsSettings, fail: (message: string) => Error): ClientTlsOptions {
  try {
    return clientTls({
      ...settings,
      logger: { info: () => {}, warn: (text) => stderr.write(`Warning: ${text}\n`) },
    });
  } catch (error) {
    throw error instanceof TlsError ? fail(`cannot load the TLS certificates: ${error.message}`) : error;
  }
}
