// The thread of a member that was started with `thread: true`.
import { inspect } from 'node:util';
import { parentPort, workerData } from 'node:worker_threads';
import { parkIfAsked } from '@quorate/host';
import type { Logger } from '../contracts/logger.ts';
import { launch } from './launch.ts';
import { PAIR_STATES, packError, type ThreadData, type ThreadMessage } from './thread-messages.ts';

const { config, hasLogger, leadership, pairState } = workerData as ThreadData;
const post = (message: ThreadMessage): void => parentPort?.postMessage(message);

const at =
  (level: keyof Logger): Logger['info'] =>
  (message, fields) => {
    try {
      post({ kind: 'log', level, message, fields });
    } catch {
      // A field that cannot be cloned.
      post({ kind: 'log', level, message, fields: { fields: inspect(fields) } });
    }
  };

async function serve(): Promise<void> {
  const stopping = new AbortController();
  const stopRequested = new Promise((resolve) => parentPort?.on('message', resolve)).then(() =>
    stopping.abort(),
  );
  const server = await launch({
    config,
    logger: hasLogger
      ? { debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error') }
      : undefined,
    onFatal: (error) => post({ kind: 'fatal', error: packError(error) }),
    signal: stopping.signal,
  });
  // Polled, because the server replaces its member after a snapshot or a rejoin.
  const publish = (): void => {
    Atomics.store(leadership, 0, Number(server.isLeader()));
    Atomics.store(pairState, 0, PAIR_STATES.indexOf(server.pairState()));
  };
  const timer = setInterval(publish, config.heartbeatIntervalMs);
  publish();
  post({ kind: 'started' });
  await stopRequested;
  clearInterval(timer);
  await server.stop();
}

parentPort?.on('message', parkIfAsked);
serve().then(
  () => post({ kind: 'ended' }),
  (error: unknown) => post({ kind: 'ended', error: packError(error) }),
);
