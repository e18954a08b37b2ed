// The only client of an empty member. It sends one v3 request at a time, and compares each response and event with the model's.
import assert from 'node:assert/strict';
import { type MessageValue, type MethodInfo, services, WatchRequest, WatchResponse } from '@quorate/proto';
import {
  type Call,
  difference,
  EMPTY_STATE,
  execute,
  fromPlain,
  mergeChunks,
  methodNamed,
  PASSWORD,
  type Plain,
  type State,
  show,
  toPlain,
  type V3Method,
  WatchStreamModel,
} from '@quorate/simulator';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { awaitArrival, TIMEOUT_MS } from './arrivals.ts';

export interface Watches {
  send(request: Partial<Plain<WatchRequest>>): Promise<void>;
  /** Waits for all events, and cancels every watch. */
  finish(): Promise<void>;
}

export class V3Session {
  /** The methods that have succeeded, the error messages, and the fields that watch responses have had. */
  readonly seen = new Set<string>();
  readonly #states = [EMPTY_STATE];
  readonly #channel: GrpcChannel;
  readonly #tokens = new Map<string, string>();
  /** Judges the watch responses that have arrived. They can overtake the response to the write. */
  #judgeWatches: (() => void) | undefined;

  constructor(port: number) {
    this.#channel = connectGrpc({ host: '127.0.0.1', port });
  }

  get state(): State {
    return this.#states.at(-1)!;
  }

  close(): void {
    this.#channel.close({ force: true });
  }

  asRoot(method: V3Method, fields: MessageValue = {}): Promise<void> {
    return this.call({
      method,
      request: { ...toPlain(methodNamed(method).request.create()), ...fields },
      user: 'root',
    });
  }

  async call(call: Call<V3Method>): Promise<void> {
    const { method, request, user } = call;
    const actual = await this.#send(methodNamed(method), request, await this.#metadata(user));
    const chosen = method === 'LeaseGrant' && request['ID'] === 0n && { ID: actual['ID'] };
    const { state, response } = execute(this.state, { ...call, request: { ...request, ...chosen } });
    const problem = difference(response, actual);
    if (problem)
      assert.fail(
        `response${problem}\nrequest ${this.#states.length}: ${show(call)}\nresponse: ${show(actual)}`,
      );
    this.#states.push(state);
    this.seen.add(String(actual['message'] ?? method));
    if (method === 'UserDelete' || method === 'UserChangePassword')
      this.#tokens.delete(request['name'] as string);
    this.#judgeWatches?.();
  }

  async watch(user: string): Promise<Watches> {
    const model = new WatchStreamModel(this.#states, user);
    const stream = this.#channel.stream(services.Watch.Watch.path, { metadata: await this.#metadata(user) });
    const received: Plain<WatchResponse>[] = [];
    stream.onMessage = (bytes) => received.push(toPlain(WatchResponse.decode(bytes)));
    this.#judgeWatches = () => {
      for (const response of received.splice(0)) {
        assert.ifError(model.received(response));
        for (const [name, value] of Object.entries(response)) if (value) this.seen.add(name);
      }
      assert.ok(!stream.ended, 'the watch stream stays open');
    };
    const wait = (missing: () => string | false | undefined): Promise<void> =>
      awaitArrival(() => {
        this.#judgeWatches?.();
        return missing();
      });
    const send: Watches['send'] = (request) => {
      model.sent(request, this.#states.length - 1);
      stream.send(WatchRequest.encode(fromPlain(WatchRequest, request)));
      const isCancelling = (): boolean => model.openIds.some((id) => id === request.cancelRequest?.watchId);
      return wait(() => (model.isCreating || isCancelling()) && `the response to ${show(request)}`);
    };
    const finish = async (): Promise<void> => {
      await wait(() => model.outstanding);
      await Promise.all(model.openIds.map((watchId) => send({ cancelRequest: { watchId } })));
      this.#judgeWatches = undefined;
      stream.cancel();
    };
    return { send, finish };
  }

  async #metadata(name: string): Promise<Record<string, string>> {
    if (!this.state.auth.enabled) return {};
    if (!this.#tokens.has(name)) {
      const response = await this.#send(services.Auth.Authenticate, { name, password: PASSWORD }, {});
      assert.ok(response['token'], `${name} cannot log in: ${show(response)}`);
      this.#tokens.set(name, response['token'] as string);
    }
    return { token: this.#tokens.get(name)! };
  }

  #send<Request, Response>(
    method: MethodInfo<Request, Response>,
    request: object,
    metadata: Record<string, string>,
  ): Promise<MessageValue> {
    return new Promise((resolve) => {
      const stream = this.#channel.stream(method.path, { metadata, timeoutMs: TIMEOUT_MS });
      const responses: never[] = [];
      stream.onMessage = (bytes) => responses.push(toPlain(method.response.decode(bytes)) as never);
      stream.onEnd = ({ code, message }) => {
        if (code !== 0) resolve({ code, message });
        else if (method.path === services.KV.RangeStream.path) resolve(mergeChunks(responses));
        else resolve(responses.length === 1 ? responses[0]! : { responses });
      };
      stream.send(method.request.encode(fromPlain(method.request, request)));
      stream.halfClose();
    });
  }
}
