/** ui: the web console on loopback, connected with the command's endpoints and credentials. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connectionOf } from '../../cli/advice.ts';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode } from '../../cli/exit.ts';
import { fired, interruption } from '../../cli/interruption.ts';
import { stderr, stdout } from '../../cli/output.ts';
import { createUiServer } from '../../ui/server.ts';
import { Upstreams } from '../../ui/upstreams.ts';
import { openClient } from '../client-factory.ts';
import { CommandContext } from '../context.ts';
import { asStored, asStoredInV2 } from '../credentials.ts';

const TOKEN_BYTES = 24;

export async function ui(invocation: Invocation): Promise<void> {
  if (invocation.args.length > 0) throw badArgs('ui takes no arguments; name the cluster with --endpoints');
  const context = new CommandContext(invocation);
  const { flags } = context;
  const port = Number(flags.int('port'));
  if (port < 0 || port > 65_535) throw badArgs(`--port must be between 0 and 65535, not ${port}`);
  // Reports a wrong endpoint or password here instead of in the browser.
  await context.client();
  context.close();
  const saved = await context.credentials();
  const credentials =
    saved &&
    (await asStored(saved, async (typed) => {
      const client = openClient(await context.endpoints(), context.tls(), typed, flags);
      return client.authenticate(context.limited).finally(() => client.close());
    }));
  const upstreams = new Upstreams(await context.endpoints(), context.tls(), flags.durationMs('dial-timeout'));
  const token = randomBytes(TOKEN_BYTES).toString('hex');
  const server = createUiServer(token, connectionOf(context), {
    upstreams,
    credentials,
    v2Credentials: saved && (await asStoredInV2(saved, flags)),
    authToken: flags.string('auth-jwt-token') || undefined,
  });
  try {
    await context.call(upstreams.connect(), ExitCode.BadConnection);
    await context.call(
      once(server.listen(port, '127.0.0.1'), 'listening'),
      ExitCode.Error,
      (message) => `${message}; choose another --port`,
    );
    const interrupted = interruption();
    stderr.write('Open this URL in a browser, and keep it private. Press Ctrl-C to stop.\n');
    stdout.write(`http://127.0.0.1:${(server.address() as AddressInfo).port}/ui/?token=${token}\n`);
    await fired(interrupted);
  } finally {
    server.close().closeAllConnections();
    upstreams.close();
  }
}
