// Clients of the Watch service. Each follows a range, stalls now and then, and resumes on some member when its stream ends: after
// its last event or progress notification, as etcd's Go client does.
import { EtcdError } from '@quorate/base';
import { Event, KeyValue, services, WatchRequest, type WatchResponse } from '@quorate/proto';
import { tryElsewhere } from '@quorate/server/internal';
import type { EventType } from '@quorate/storage';
import { ageOf } from './age.ts';
import { WatchJudge } from './checkers/watches.ts';
import type { OpenCall } from './connection.ts';
import { Draw } from './draw.ts';
import { afterActivity } from './phases.ts';
import { watch } from './requests.ts';
import { drawClientKind, LOGIN_ERRORS, SimClient } from './sim-client.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

const RETRY_MS = 300;
const PROGRESS_REQUEST = WatchRequest.create({ progressRequest: {} });
const IDLE_WATCH = watch('idle', '', 0);

export class Watcher {
  readonly judge: WatchJudge;
  readonly #world: World;
  readonly #draw: Draw;
  readonly #client: SimClient;
  /** The number of idle watches. They are created first on each stream, so this is also the ID of the watch that is checked. */
  readonly #idleWatches: number;
  #stream: { readonly node: SimNode; readonly call: OpenCall<WatchRequest> } | undefined;
  /** The events of a response whose last fragment has not arrived. */
  #fragments: Event[] = [];
  #streamToken: string | undefined;
  #isLoggingIn = false;

  constructor(world: World, number: number) {
    this.#world = world;
    this.#draw = new Draw(world.seed, 'watcher', number);
    this.#idleWatches = number < 2 ? world.settings.idleWatches : 0;
    const one = `e0000/k${this.#draw.whole(0, world.settings.keys - 1)}`;
    const [start, end] = this.#draw.pick<[string, string]>([
      ['e', 'f'],
      ['\0', '\0'],
      ['e0000/', 'e0001'],
      ['lease/', 'lease0'],
      [one, ''],
    ]);
    this.judge = new WatchJudge(
      `watcher${number}`,
      start,
      end,
      ageOf(world).revision,
      world.log,
      world.report,
      world.compaction,
    );
    this.#client = new SimClient(world, this.judge.name, drawClientKind(this.#draw));
    this.#tend();
  }

  /** Reads what has been sent, or opens a stream if there is none. */
  catchUp(): void {
    const { nodes } = this.#world;
    if (this.#stream !== undefined && nodes.includes(this.#stream.node)) this.#stream.call.drain();
    else this.#open(this.#draw.pick(nodes));
  }

  #tend(): void {
    const { scheduler, settings } = this.#world;
    if (this.#draw.chance(0.02)) this.#close();
    else if (this.#stream === undefined || this.#draw.chance(0.5)) this.catchUp();
    else this.#stream.call.send(PROGRESS_REQUEST);
    scheduler.at(afterActivity(settings, scheduler.nowMs, RETRY_MS), undefined, () => this.#tend());
  }

  #open(node: SimNode): void {
    const { start, end, nextRevision } = this.judge;
    this.#close();
    this.#streamToken = this.#client.headers({})['token'];
    // A member that lags is asked for a future revision, and must hold the watch until then.
    const requests = [
      ...Array<WatchRequest>(this.#idleWatches).fill(IDLE_WATCH),
      watch(start, end, nextRevision),
    ];
    const call = this.#client.connect(node)?.open(services.Watch.Watch, requests.shift()!, {
      headers: this.#client.headers({ requiresLeader: this.#draw.chance(0.5) }),
      respond: (outcome) =>
        outcome instanceof EtcdError ? this.#ended(node, outcome) : this.#take(node, outcome),
    });
    for (const request of requests) call?.send(request);
    this.#stream = call && { node, call };
  }

  #ended(node: SimNode, error: EtcdError): void {
    const { retries, credentials } = this.#client.kind;
    this.#close();
    if (retries === 'never' && error.message.includes('member is sick'))
      this.#world.report('watch', `${this.judge.name} was shed, but its client is not known to resume it`);
    // The Go client logs in before it reopens a stream.
    else if (error === tryElsewhere && credentials === 'password') this.#logIn(node);
  }

  /**
   * Logs in again, unless a new token has arrived since the stream was opened. Otherwise the result of a slow login would always
   * be discarded. Each login is a log entry, so one at every reopened stream would outpace a slow cluster for ever.
   */
  #logIn(node: SimNode): void {
    if (this.#isLoggingIn || this.#client.headers({})['token'] !== this.#streamToken) return;
    this.#isLoggingIn = true;
    this.#client.logIn(node, () => {
      this.#isLoggingIn = false;
    });
  }

  #close(): void {
    this.#stream?.call.cancel();
    this.#stream = undefined;
    this.#fragments = [];
  }

  #take(
    node: SimNode,
    { header, watchId, created, canceled, cancelReason, compactRevision, fragment, events }: WatchResponse,
  ): void {
    const { judge } = this;
    const revision = header?.revision ?? 0;
    if (watchId >= 0 && watchId < this.#idleWatches) {
      if (events.length > 0) this.#world.report('watch', `an idle watch of ${judge.name} got an event`);
      return;
    }
    if (canceled) {
      this.#close();
      if (compactRevision > 0) judge.compacted(compactRevision, this.#world.compaction.asked);
      else if (this.#client.kind.credentials === 'certificate')
        this.#world.report('watch', `${judge.name} was cancelled: ${cancelReason}`);
      else if (LOGIN_ERRORS.some(({ message }) => cancelReason.endsWith(message))) this.#logIn(node);
    } else if (created) this.#world.count('watch begun');
    else if (events.length > 0) {
      this.#fragments.push(...events);
      if (!fragment) judge.take(this.#fragments.splice(0).map(seen), revision);
      if (this.#draw.chance(0.05)) this.#stream?.call.stall();
    } else {
      judge.progress(revision);
      judge.nextRevision = Math.max(judge.nextRevision, revision + 1);
    }
  }
}

function seen(event: Event) {
  const kv = event.kv ?? KeyValue.create({});
  return {
    type: event.type as EventType,
    modRevision: kv.modRevision,
    kv: KeyValue.encode(kv),
    encodedWithPrev: Event.encode(event),
  };
}
