// The same random v3 requests to two members: responses, errors and events must be equal.
import { services } from '@quorate/proto';
import { connectGrpc, type GrpcChannel, GrpcError } from '@quorate/wire';
import type { Call, JsonCall } from './call.ts';
import { type Differences, TIMEOUT_MS } from './differences.ts';
import { differInTxnErrorOrder } from './left-out.ts';
import { plain } from './plain.ts';
import type { V3Requests, WatchStep } from './v3-requests.ts';
import { WatchStream } from './watch-stream.ts';

/** Steps during which watches stay open. */
const WATCH_STEPS = 60;

/** The single response of a bidirectional streaming method. */
function firstAnswer(channel: GrpcChannel, path: string, request: Uint8Array): Promise<Uint8Array> {
  return new Promise((resolve, reject) => {
    const stream = channel.stream(path, { timeoutMs: TIMEOUT_MS });
    stream.onMessage = (message) => resolve(Buffer.from(message));
    stream.onEnd = (status) => reject(new GrpcError(status.code, status.message));
    stream.send(request);
    stream.halfClose();
  });
}

async function ask(channel: GrpcChannel, { path, bytes, decode, isStream }: Call): Promise<unknown> {
  try {
    const answer = isStream
      ? await firstAnswer(channel, path, bytes)
      : await channel.unary(path, bytes, { timeoutMs: TIMEOUT_MS });
    return plain(decode(answer));
  } catch (error) {
    if (!(error instanceof GrpcError)) throw error;
    return { code: error.code, message: error.message };
  }
}

/** Calls the JSON gateway, which reports failures with the gRPC code and text. */
async function askGateway(port: number, { path, body, decode }: JsonCall): Promise<unknown> {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, {
    method: 'POST',
    body,
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  const answer = await response.text();
  return response.ok ? plain(decode(answer)) : answer;
}

/** One call in this many goes to the gateway, if possible: the gateway has its own error text for oversized requests. */
const GATEWAY_STEPS = 5;
const LONGEST_JSON = 1_000_000;
const gatewayServices = /\.(KV|Lease)\//;

function isForGateway({ path, isStream, json }: Call, number: number): boolean {
  return (
    number % GATEWAY_STEPS === 0 &&
    gatewayServices.test(path) &&
    !isStream &&
    json.body.length <= LONGEST_JSON
  );
}

interface OpenWatches {
  readonly number: number;
  readonly step: WatchStep;
  readonly ours: WatchStream;
  readonly theirs: WatchStream;
}

/** Sends a range of the numbered requests to both members, one at a time. */
export async function compareV3(
  ours: number,
  theirs: number,
  requests: V3Requests,
  [first, last]: readonly [number, number],
  differences: Differences,
): Promise<void> {
  const [mine, other] = [ours, theirs].map((port) => connectGrpc({ host: '127.0.0.1', port })) as [
    GrpcChannel,
    GrpcChannel,
  ];
  const watches: OpenWatches[] = [];
  const endWatches = async ({ number, step, ours, theirs }: OpenWatches): Promise<void> => {
    await WatchStream.settle(ours, theirs);
    await Promise.all([ours.end(), theirs.end()]);
    differences.add(number, 'Watch', plain(step.creates), ours.told(), theirs.told());
  };
  try {
    for (let number = first; number <= last && !differences.tooMany; number++) {
      const step = requests.next();
      if (step.kind === 'watch') {
        const pair = [new WatchStream(mine), new WatchStream(other)] as const;
        await Promise.all(pair.map((stream) => stream.create(step.creates)));
        watches.push({ number, step, ours: pair[0], theirs: pair[1] });
      } else {
        // A compaction removes past events that have not been sent yet, and Go is slow to send them.
        if (step.path === services.KV.Compact.path) {
          for (const { ours, theirs } of watches) await WatchStream.settle(ours, theirs);
        }
        const answers = await Promise.all(
          isForGateway(step, number)
            ? [askGateway(ours, step.json), askGateway(theirs, step.json)]
            : [ask(mine, step), ask(other, step)],
        );
        requests.learn(step, answers[0]);
        if (step.path !== services.KV.Txn.path || !differInTxnErrorOrder(answers)) {
          differences.add(number, step.path, plain(step.request), ...answers);
        }
      }
      const oldest = watches[0];
      if (oldest !== undefined && oldest.number <= number - WATCH_STEPS) {
        watches.shift();
        await endWatches(oldest);
      }
    }
    for (const each of watches) await endWatches(each);
  } finally {
    mine.close({ force: true });
    other.close({ force: true });
  }
}
