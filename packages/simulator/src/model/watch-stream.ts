// What one Watch stream must deliver. A member may group revisions into responses as it likes, so this judges responses
// instead of predicting them.
import type { WatchCreateRequest, WatchRequest, WatchResponse } from '@quorate/proto';
import { between, difference, type Expected, header, type Plain, show } from './expected.ts';
import { Permissions } from './permissions.ts';
import { contains, type Keys, type Kv, type State } from './state.ts';

const NO_WATCH = -1;
const DUPLICATE = 'mvcc: duplicate watch ID provided on the WatchStream';
const DENIED = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';

type Create = Plain<WatchCreateRequest>;
type Response = Plain<WatchResponse>;

interface Watch {
  readonly request: Create;
  /** The position in `states` of the oldest state in which the watch may have been created. */
  readonly from: number;
  nextRevision: number;
  fragments: Response['events'];
}

export class WatchStreamModel {
  readonly #states: readonly State[];
  readonly #user: string;
  readonly #creating: Pick<Watch, 'request' | 'from'>[] = [];
  readonly #watches = new Map<number, Watch>();
  /** The watch IDs of the cancel requests that have had no response. A request for an unknown ID never gets one. */
  readonly #cancelled: number[] = [];
  /** The IDs of compacted watches. Go etcd reserves them until the client cancels them, whereas Quorate frees them. */
  readonly #compacted = new Set<number>();
  #progressRequests = 0;
  #nextId = 0;

  /** @param states the cluster's states in order, which the caller extends */
  constructor(states: readonly State[], user: string) {
    this.#states = states;
    this.#user = user;
  }

  get openIds(): number[] {
    return [...this.#watches.keys()];
  }

  get isCreating(): boolean {
    return this.#creating.length > 0;
  }

  /** What the stream has yet to deliver, if anything. */
  get outstanding(): string | undefined {
    if (this.isCreating) return `the response to ${show(this.#creating[0]?.request)}`;
    return this.#missed([...this.#watches.values()], this.#newest.keys.revision);
  }

  get #newest(): State {
    return this.#states.at(-1)!;
  }

  /** @param from the position of the oldest state that the member can be in */
  sent({ createRequest, cancelRequest }: Partial<Plain<WatchRequest>>, from: number): void {
    if (createRequest)
      this.#creating.push({ request: { ...createRequest, key: createRequest.key || '\0' }, from });
    else if (cancelRequest) this.#cancelled.push(cancelRequest.watchId);
    else this.#progressRequests++;
  }

  /** @returns what is wrong with the response */
  received(response: Response): string | undefined {
    const watch = this.#watches.get(response.watchId);
    const problem = this.#judge(response, watch);
    return problem && `response${problem}\nwatch: ${show(watch?.request)}\nresponse: ${show(response)}`;
  }

  #judge(response: Response, watch: Watch | undefined): string | undefined {
    if (response.created) return this.#created(response);
    if (response.watchId === NO_WATCH && this.#progressRequests-- > 0)
      return this.#progress(response, [...this.#watches.values()]);
    if (watch === undefined && this.#compacted.delete(response.watchId))
      return this.#cancellation(response, 1);
    if (watch === undefined) return ' belongs to no watch';
    if (response.canceled) return this.#ended(response, watch);
    if (response.events.length > 0) return this.#events(response, watch);
    return watch.request.progressNotify ? this.#progress(response, [watch]) : ' is empty';
  }

  #created(response: Response): string | undefined {
    const creating = this.#creating.shift();
    if (creating === undefined) return ' was not requested';
    const { request, from } = creating;
    const revision = response.header?.revision ?? 0;
    const states = this.#states.slice(from).filter(({ keys }) => keys.revision === revision);
    const reasons = states.map((state) => this.#refusal(state, request));
    if (reasons.includes('') && this.#compacted.has(request.watchId)) reasons.push(DUPLICATE);
    if (!reasons.includes(response.cancelReason))
      return ` to ${show(request)} should have a cancel reason of ${show(reasons)}`;
    const expected = { header: header(revision), created: true, cancelReason: response.cancelReason };
    if (response.cancelReason !== '')
      return difference({ ...expected, canceled: true, watchId: NO_WATCH }, response);
    const isTaken = (id: number): boolean =>
      this.#watches.has(id) || (this.#compacted.has(id) && id !== response.watchId);
    while (request.watchId === 0 && isTaken(this.#nextId)) this.#nextId++;
    const watchId = request.watchId || this.#nextId++;
    this.#watches.set(watchId, {
      request,
      from,
      nextRevision: request.startRevision || revision + 1,
      fragments: [],
    });
    return difference({ ...expected, watchId }, response);
  }

  #refusal(state: State, request: Create): string {
    if (request.startRevision < 0) return 'etcdserver: mvcc: required revision has been compacted';
    if (this.#isDenied(state, request)) return DENIED;
    if (!contains(request, request.key)) return 'mvcc: watcher range is empty';
    const isTaken = request.watchId !== 0 && this.#watches.has(request.watchId);
    return isTaken ? DUPLICATE : '';
  }

  #isDenied(state: State, request: Create): boolean {
    return !new Permissions(state, { user: this.#user }).allows('read', request);
  }

  #ended(response: Response, watch: Watch): string | undefined {
    const { watchId, compactRevision, cancelReason } = response;
    const states = this.#states.slice(watch.from);
    const expected = { header: this.#headerFrom(states[0]!.keys.revision), watchId, canceled: true };
    this.#watches.delete(watchId);
    if (
      compactRevision > watch.nextRevision &&
      states.some(({ compacted }) => compacted === compactRevision)
    ) {
      this.#compacted.add(watchId);
      return difference({ ...expected, header: header(0), compactRevision }, response);
    }
    if (cancelReason !== '' && states.some((state) => this.#isDenied(state, watch.request)))
      return difference({ ...expected, cancelReason: DENIED }, response);
    return this.#cancellation(response, states[0]!.keys.revision);
  }

  #cancellation(response: Response, oldestRevision: number): string | undefined {
    const { watchId } = response;
    if (!this.#cancelled.includes(watchId)) return ' cancels the watch without cause';
    this.#cancelled.splice(this.#cancelled.indexOf(watchId), 1);
    return difference({ header: this.#headerFrom(oldestRevision), watchId, canceled: true }, response);
  }

  #events(response: Response, watch: Watch): string | undefined {
    const events = [...watch.fragments, ...response.events];
    const fragment = response.fragment && watch.request.fragment;
    const revision = events.at(-1)?.kv?.modRevision ?? 0;
    const due = this.#due(watch, revision, events).slice(0, fragment ? events.length : undefined);
    watch.fragments = fragment ? events : [];
    if (!fragment) watch.nextRevision = revision + 1;
    const expected = { header: this.#headerFrom(revision), watchId: response.watchId, fragment, events: due };
    return difference(expected, { ...response, events });
  }

  #progress(response: Response, watches: readonly Watch[]): string | undefined {
    const missed = this.#missed(watches, response.header?.revision ?? 0);
    if (missed !== undefined) return ` reports progress before ${missed}`;
    const delivered = Math.max(1, ...watches.map(({ nextRevision }) => nextRevision - 1));
    return difference({ header: this.#headerFrom(delivered), watchId: response.watchId }, response);
  }

  #headerFrom(revision: number): Expected {
    return header(between(revision, this.#newest.keys.revision));
  }

  #missed(watches: readonly Watch[], revision: number): string | undefined {
    const watch = watches.find((one) => this.#due(one, revision).length > 0);
    return watch && `the event ${show(this.#due(watch, revision)[0])} of ${show(watch.request)}`;
  }

  /**
   * A compaction keeps only the last change of each key at its own revision. So if a txn puts a key and then deletes it, a watch
   * that starts at that revision gets the put only until the compaction has removed it.
   */
  #mayBeRemoved({ revision, changes }: Keys, kv: Kv): boolean {
    return (
      changes.findLast(({ key }) => key === kv.key) !== kv &&
      this.#states.some(({ compacted }) => compacted === revision)
    );
  }

  /** The events up to a revision that a watch has not had. One that a compaction may have removed is due only if it has `arrived`. */
  #due({ request, nextRevision }: Watch, revision: number, arrived: Response['events'] = []): Expected[] {
    const events: Expected[] = [];
    for (let { keys } = this.#newest; keys.previous && keys.revision >= nextRevision; keys = keys.previous) {
      if (keys.revision > revision) continue;
      for (const kv of keys.changes.toReversed()) {
        // Each filter has the number of the event type that it removes.
        const type = kv.version === 0 ? 1 : 0;
        if (!contains(request, kv.key) || request.filters.includes(type)) continue;
        if (this.#mayBeRemoved(keys, kv) && arrived.every((event) => difference(kv, event.kv))) continue;
        const old =
          request.prevKv && kv.version !== 1
            ? keys.previous.kvs.find(({ key }) => key === kv.key)
            : undefined;
        const unlessCompacted = (actual?: Kv): boolean =>
          actual === undefined || difference(old, actual) === undefined;
        events.push({ type, kv, prevKv: keys.revision <= this.#newest.compacted ? unlessCompacted : old });
      }
    }
    return events.reverse();
  }
}
