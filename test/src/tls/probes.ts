// The other end of a TLS connection under test. Both probes present a certificate and verify nothing themselves.
import { once } from 'node:events';
import { get, type RequestOptions } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';
import { createServer } from 'node:tls';
import type { Identity } from '../../../packages/tls/dist/testing/pki.js';

/** Lets a probe present a weak certificate. */
const ciphers = 'DEFAULT:@SECLEVEL=0';

/** Whether the server on this port responds to a request. */
export function isServed(port: number, options: RequestOptions = {}): Promise<boolean> {
  return new Promise((resolve) => {
    get(
      {
        host: '127.0.0.1',
        port,
        path: '/version',
        agent: false,
        rejectUnauthorized: false,
        ciphers,
        ...options,
      },
      (response) => {
        response.resume().on('end', () => resolve(response.statusCode === 200));
      },
    ).on('error', () => resolve(false));
  });
}

export interface ServerProbe {
  readonly port: number;
  /** Whether the first client sent any application data before it disconnected. */
  readonly wasTrusted: Promise<boolean>;
}

/** With `allowsRetries`, clients that disconnect without sending anything are not counted. */
export async function serverProbe(
  t: TestContext,
  { cert, key }: Identity,
  { host = '127.0.0.1', allowsRetries = false } = {},
): Promise<ServerProbe> {
  const server = createServer({ cert, key, ciphers, ALPNProtocols: ['http/1.1', 'h2'] });
  const wasTrusted = new Promise<boolean>((resolve) => {
    const onDistrust = (): void => {
      if (!allowsRetries) resolve(false);
    };
    server.on('tlsClientError', onDistrust);
    server.on('secureConnection', (socket) => {
      socket.on('data', () => {
        resolve(true);
        socket.destroy();
      });
      socket.on('error', onDistrust).on('close', onDistrust);
    });
  });
  void wasTrusted.then(() => server.close());
  t.after(() => server.close());
  await once(server.listen(0, host), 'listening');
  return { port: (server.address() as AddressInfo).port, wasTrusted };
}
