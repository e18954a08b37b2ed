// The same random v2 requests to two members: status, headers and body must be equal.
import {
  type Answer,
  namesOf,
  normalise,
} from '../../../../packages/server/dist/api/v2/testing/normalise.js';
import { exchange, type RawRequest } from '../../../../packages/server/dist/api/v2/testing/raw-http.js';
import { eventually, sleep } from '../../harness/cluster.ts';
import { type Differences, ON_THEIR_WAY_MS, TIMEOUT_MS } from './differences.ts';
import type { V2Requests } from './v2-requests.ts';

/** For how many steps a wait may remain without a response. */
const WAIT_STEPS = 40;
/** How long to wait for a response that the other member has already given. */
const SETTLE_MS = 5000;

interface Node {
  readonly key: string;
  nodes?: Node[];
}

/** Go lists nodes in no particular order unless asked to sort them. */
function sortNodes(node: Node | undefined): void {
  node?.nodes?.sort((one, other) => (one.key < other.key ? -1 : 1));
  for (const below of node?.nodes ?? []) sortNodes(below);
}

function comparable({ target }: RawRequest, answer: Answer): unknown {
  // The responses are created at slightly different times.
  let body = answer.body.replace(
    /"ttl":(\d+)/g,
    (_, ttl: string) => `"ttl":${Math.round(Number(ttl) / 1000)}000`,
  );
  // Go also counts its own lookups, for each request's authentication and for /health. The time at which a closed connection is
  // noticed varies.
  body = body.replace(/"gets(Success|Fail)":\d+,|,"watchers":\d+/g, '');
  if (!/[?&]sorted=(true|1)/.test(target) && body.startsWith('{')) {
    const parsed = JSON.parse(body) as { readonly node?: Node; readonly prevNode?: Node };
    sortNodes(parsed.node);
    body = JSON.stringify(parsed);
  }
  return { ...answer, body };
}

/** A member under comparison, and the member-specific names to remove from its responses. */
class Asked {
  readonly #port: number;
  readonly #names: ReadonlyMap<string, string>;

  private constructor(port: number, names: ReadonlyMap<string, string>) {
    this.#port = port;
    this.#names = names;
  }

  static async at(port: number): Promise<Asked> {
    // The cluster version is a key in the store, so setting it counts as a change.
    await eventually('a cluster version', TIMEOUT_MS, async () => {
      const { body } = await exchange(port, { method: 'GET', target: '/version' });
      return !body.includes('not_decided') || undefined;
    });
    return new Asked(port, namesOf(await exchange(port, { method: 'GET', target: '/v2/members' })));
  }

  async ask(request: RawRequest): Promise<Answer> {
    return normalise(await exchange(this.#port, request, { timeoutMs: TIMEOUT_MS }), this.#names);
  }

  /** Resolves once the server is waiting or has responded. */
  async wait(request: RawRequest): Promise<Waiting> {
    const ending = new AbortController();
    let begun = (): void => undefined;
    const beginning = new Promise<void>((resolve) => {
      begun = resolve;
    });
    const answer = exchange(this.#port, request, {
      timeoutMs: 0,
      signal: ending.signal,
      onBegin: begun,
    });
    const waiting: Waiting = {
      answered: false,
      end: async () => {
        ending.abort();
        return normalise(await answer, this.#names);
      },
    };
    answer.then(() => {
      waiting.answered = true;
    }, begun);
    await beginning;
    return waiting;
  }
}

interface Waiting {
  answered: boolean;
  /** The response so far; without a body if there was none. */
  readonly end: () => Promise<Answer>;
}

interface OpenWait {
  readonly number: number;
  readonly request: RawRequest;
  readonly pair: readonly [Waiting, Waiting];
}

/** Sends a range of the numbered requests to both members, one at a time. */
export async function compareV2(
  ours: number,
  theirs: number,
  requests: V2Requests,
  [first, last]: readonly [number, number],
  differences: Differences,
): Promise<void> {
  const [mine, other] = [await Asked.at(ours), await Asked.at(theirs)];
  const waits: OpenWait[] = [];
  const compare = (number: number, request: RawRequest, one: Answer, two: Answer): void => {
    const answers = [comparable(request, one), comparable(request, two)] as const;
    differences.add(number, request.method, request, ...answers);
  };
  const endWait = async ({ number, request, pair: [one, two] }: OpenWait): Promise<void> => {
    await sleep(ON_THEIR_WAY_MS);
    const deadline = performance.now() + SETTLE_MS;
    while (one.answered !== two.answered && performance.now() < deadline) await sleep(5);
    compare(number, request, await one.end(), await two.end());
  };
  for (let number = first; number <= last && !differences.tooMany; number++) {
    const { request, waits: mayWait } = requests.next();
    if (mayWait) {
      waits.push({ number, request, pair: await Promise.all([mine.wait(request), other.wait(request)]) });
    } else {
      const answers = await Promise.all([mine.ask(request), other.ask(request)]);
      requests.index = Number(answers[0].headers['X-Etcd-Index'] ?? requests.index);
      compare(number, request, ...answers);
    }
    const oldest = waits[0];
    if (oldest !== undefined && oldest.number <= number - WAIT_STEPS) {
      waits.shift();
      await endWait(oldest);
    }
  }
  for (const each of waits) await endWait(each);
}
