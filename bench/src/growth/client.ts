// Calls any v3 method through any front end. Responses are counted and discarded, because decoding them costs more than serving them.
import { EventEmitter, once } from 'node:events';
import { request as httpRequest } from 'node:http';
import { asBuffer, GrpcCode } from '@quorate/base';
import { type MethodInfo, toJson } from '@quorate/proto';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { WebSocket } from 'ws';

export type FrontEnd = 'gRPC' | 'JSON' | 'WebSocket' | 'HTTP';

/** The value of the last event that a watcher waits for. */
export const LAST_VALUE = Buffer.from('the last one');
const LAST_JSON = LAST_VALUE.toString('base64');
const TAIL_BYTES = 512;
const IN_FLIGHT = 32;

/** Runs `action` for 0 … count − 1, several at a time. */
export async function repeat(count: number, action: (n: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await action(next++);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, worker));
}

/** The responses to one call. */
export class Responses {
  count = 0;
  hasEnded = false;
  close = (): void => {};
  readonly #changes = new EventEmitter();
  #tail = Buffer.alloc(0);
  #failure: string | undefined;

  get hasLastValue(): boolean {
    return this.#tail.includes(LAST_VALUE) || this.#tail.includes(LAST_JSON);
  }

  add(bytes: Buffer, messages: number): void {
    this.count += messages;
    this.#tail = Buffer.concat([this.#tail, bytes.subarray(-TAIL_BYTES)]).subarray(-TAIL_BYTES);
    this.#failure ??= /\{"(?:error|code)".*/.exec(this.#tail.toString('latin1'))?.[0];
    this.#changes.emit('change');
  }

  end(failure?: string): void {
    this.hasEnded = true;
    this.#failure ??= failure;
    this.#changes.emit('change');
  }

  /** Rejects if the call fails or ends first. */
  async until(isDone: (responses: Responses) => boolean): Promise<void> {
    while (!this.hasEnded && !isDone(this)) await once(this.#changes, 'change');
    if (this.#failure !== undefined || !isDone(this))
      throw new Error(this.#failure ?? 'the call ended early');
  }
}

export class Client {
  readonly port: number;
  frontEnd: FrontEnd = 'gRPC';
  /** A v3 token, or v2's basic credentials. */
  authorization = '';
  /** The calls that stay open until `closeStreams`. */
  readonly streams: Responses[] = [];
  readonly #channel: GrpcChannel;

  constructor(port: number) {
    this.port = port;
    this.#channel = connectGrpc({ host: '127.0.0.1', port }, { maxReceiveBytes: 2 ** 31 - 1 });
  }

  get #callOptions(): { metadata?: { token: string } } {
    return this.authorization === '' ? {} : { metadata: { token: this.authorization } };
  }

  get #headers(): { authorization?: string } {
    return this.authorization === '' ? {} : { authorization: this.authorization };
  }

  /** A unary call over gRPC, whatever the front end under measurement. */
  async grpc<In, Out>(method: MethodInfo<In, Out>, fields: NoInfer<Partial<In>> = {}): Promise<Out> {
    const bytes = method.request.encode(method.request.create(fields));
    return method.response.decode(await this.#channel.unary(method.path, bytes, this.#callOptions));
  }

  /** Waits for the end of the call. */
  call<In, Out>(method: MethodInfo<In, Out>, fields: NoInfer<Partial<In>> = {}): Promise<void> {
    return this.#start(method, [fields]).until(({ hasEnded }) => hasEnded);
  }

  /** Waits for a response to each request, and leaves the call open. */
  open<In, Out>(method: MethodInfo<In, Out>, requests: NoInfer<Partial<In>>[]): Promise<void> {
    const responses = this.#start(method, requests);
    this.streams.push(responses);
    return responses.until(({ count }) => count >= requests.length);
  }

  /** Every line of the response counts as a message. */
  http(method: string, path: string, body = '', onHeaders?: () => void): Responses {
    const responses = new Responses();
    const type = body.startsWith('{') ? 'application/json' : 'application/x-www-form-urlencoded';
    const headers = { ...this.#headers, 'content-type': type };
    const request = httpRequest({ host: '127.0.0.1', port: this.port, method, path, headers }, (response) => {
      const { statusCode = 0 } = response;
      onHeaders?.();
      response.on('data', (chunk: Buffer) => responses.add(chunk, countLines(chunk)));
      response.on('error', ({ message }) => responses.end(message));
      response.on('end', () => responses.end(statusCode < 300 ? undefined : `status ${statusCode}`));
    });
    request.on('error', ({ message }) => responses.end(message)).end(body);
    responses.close = () => request.destroy();
    return responses;
  }

  awaitLastValue(): Promise<unknown> {
    return Promise.all(this.streams.map((stream) => stream.until(({ hasLastValue }) => hasLastValue)));
  }

  closeStreams(): void {
    for (const stream of this.streams.splice(0)) stream.close();
  }

  close(): void {
    this.closeStreams();
    this.#channel.close({ force: true });
  }

  #start<In, Out>(method: MethodInfo<In, Out>, fields: Partial<In>[]): Responses {
    const requests = fields.map((each) => method.request.create(each));
    if (this.frontEnd === 'gRPC') return this.#startGrpc(method, requests);
    const lines = requests.map((request) => toJson(method.request, request));
    const path = method.http[0] as string;
    return this.frontEnd === 'WebSocket'
      ? this.#startWebSocket(path, lines)
      : this.http('POST', path, lines.join('\n'));
  }

  #startGrpc<In, Out>(method: MethodInfo<In, Out>, requests: In[]): Responses {
    const responses = new Responses();
    const stream = this.#channel.stream(method.path, this.#callOptions);
    stream.onMessage = (bytes) => responses.add(asBuffer(bytes), 1);
    stream.onEnd = ({ code, message }) => responses.end(code === GrpcCode.OK ? undefined : message);
    for (const request of requests) stream.send(method.request.encode(request));
    if (!method.clientStreaming) stream.halfClose();
    responses.close = () => stream.cancel();
    return responses;
  }

  #startWebSocket(path: string, lines: string[]): Responses {
    const responses = new Responses();
    const options = { headers: this.#headers, maxPayload: 0, skipUTF8Validation: true };
    const socket = new WebSocket(`ws://127.0.0.1:${this.port}${path}`, options);
    socket.on('open', () => {
      for (const line of lines) socket.send(line);
    });
    socket.on('message', (message: Buffer) => responses.add(message, 1));
    socket.on('error', ({ message }) => responses.end(message));
    socket.on('close', () => responses.end(responses.count === 0 ? 'closed without a response' : undefined));
    responses.close = () => socket.terminate();
    return responses;
  }
}

function countLines(chunk: Buffer): number {
  let count = 0;
  for (let at = chunk.indexOf('\n'); at !== -1; at = chunk.indexOf('\n', at + 1)) count++;
  return count;
}
