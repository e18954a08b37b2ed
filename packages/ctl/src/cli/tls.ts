/** TLS for the commands of both APIs. */
import { type ClientTlsOptions, type ClientTlsSettings, clientTls, TlsError } from '@quorate/tls';
import { stderr } from './output.ts';

/** Prints warnings on stderr. Throws what `fail` makes of the message about an unusable file. */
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
