// Parses one HTTP/1.1 response (RFC 9112) from the bytes of its connection: the head, then the body as it arrives.
import { MAX_RESPONSE_HEAD_BYTES } from '../limits.ts';

export interface ResponseEvents {
  /** Called once. `headers` has lowercase names; `rawHeaders` alternates names and values as they were sent. */
  answered(status: number, headers: Readonly<Record<string, string>>, rawHeaders: readonly string[]): void;
  /** Bytes of the body. */
  received(bytes: Buffer): void;
  /** The body is complete. Called at most once. */
  ended(): void;
}

/** The response is malformed. */
export class ResponseError extends Error {
  override readonly name = 'ResponseError';
}

const CR = 13;
const LF = 10;
const END_OF_HEAD = Buffer.from('\r\n\r\n', 'latin1');
const STATUS_LINE = /^HTTP\/1\.[01] ([1-9][0-9]{2})(?: |$)/;
const HEADER_LINE =
  /^([!#$%&'*+\-.^_`|~0-9A-Za-z]+):[ \t]*(?![ \t])((?:[!-~\x80-\xff](?:[\t -~\x80-\xff]*[!-~\x80-\xff])?)?)[ \t]*$/;
const MAX_CHUNK_DIGITS = 12;

type State =
  | 'head'
  | 'to-length'
  | 'to-close'
  | 'chunk-size'
  | 'chunk-extension'
  | 'chunk'
  | 'chunk-end'
  | 'trailer'
  | 'over';

export class ResponseReader {
  readonly #events: ResponseEvents;
  readonly #method: string;
  #state: State = 'head';
  /** The part of the head that has arrived so far. */
  #head: Buffer | undefined;
  /** Bytes that are left of the body, or of the chunk. */
  #left = 0;
  #digits = 0;
  /** The length so far of the current trailer line, without its line ending. */
  #lineBytes = 0;
  #keepsAlive = false;

  /** @param method of the request */
  constructor(events: ResponseEvents, method = 'GET') {
    this.#events = events;
    this.#method = method;
  }

  /** Whether the response is complete, nothing followed it, and the server keeps the connection open. */
  get allowsReuse(): boolean {
    return this.#state === 'over' && this.#keepsAlive;
  }

  /** @throws ResponseError */
  push(bytes: Buffer): void {
    let at = 0;
    while (at < bytes.length) {
      switch (this.#state) {
        case 'head':
          at = this.#readHead(bytes, at);
          break;
        case 'to-close':
          this.#events.received(at === 0 ? bytes : bytes.subarray(at));
          return;
        case 'to-length':
        case 'chunk':
          at = this.#readBody(bytes, at);
          break;
        case 'over':
          this.#keepsAlive = false;
          return;
        default:
          this.#readFraming(bytes[at++] as number);
      }
    }
  }

  /** Called when the connection closes. This completes a body that has neither a length nor chunked encoding. */
  closed(): void {
    if (this.#state === 'to-close') this.#end();
  }

  /** @returns the offset of the first byte after the head, or the length of `bytes` if the head is incomplete */
  #readHead(bytes: Buffer, at: number): number {
    const before = this.#head?.length ?? 0;
    const rest = at === 0 ? bytes : bytes.subarray(at);
    const head = this.#head === undefined ? rest : Buffer.concat([this.#head, rest]);
    const stop = head.indexOf(END_OF_HEAD, Math.max(0, before - END_OF_HEAD.length));
    if (stop > MAX_RESPONSE_HEAD_BYTES || (stop === -1 && head.length > MAX_RESPONSE_HEAD_BYTES)) {
      throw new ResponseError('response headers are too large');
    }
    this.#head = stop === -1 ? Buffer.from(head) : undefined;
    if (stop === -1) return bytes.length;
    this.#takeHead(head.toString('latin1', 0, stop));
    return at + stop + END_OF_HEAD.length - before;
  }

  #takeHead(text: string): void {
    const [statusLine = '', ...lines] = text.split('\r\n');
    const status = Number(STATUS_LINE.exec(statusLine)?.[1] ?? 0);
    if (status === 0) throw new ResponseError('malformed HTTP response');
    // Skip interim (1xx) responses.
    if (status < 200) return;
    const headers: Record<string, string> = Object.create(null) as Record<string, string>;
    const rawHeaders: string[] = [];
    for (const line of lines) {
      const { name, key, value } = parseField(line, rawHeaders.length / 2);
      rawHeaders.push(name, value);
      headers[key] = headers[key] === undefined ? value : `${headers[key]}, ${value}`;
    }
    this.#keepsAlive = statusLine.startsWith('HTTP/1.1') && !/close/i.test(headers['connection'] ?? '');
    this.#chooseBody(status, headers);
    this.#events.answered(status, headers, rawHeaders);
    if (this.#state === 'to-length' && this.#left === 0) this.#end();
  }

  #chooseBody(status: number, headers: Readonly<Record<string, string>>): void {
    const { 'transfer-encoding': coding, 'content-length': length } = headers;
    if (this.#method === 'HEAD' || status === 204 || status === 304) this.#state = 'to-length';
    else if (coding !== undefined) {
      if (coding.toLowerCase() !== 'chunked') throw new ResponseError(`unknown transfer coding ${coding}`);
      if (length !== undefined) this.#keepsAlive = false;
      this.#state = 'chunk-size';
    } else if (length !== undefined) {
      if (!/^[0-9]{1,15}$/.test(length)) throw new ResponseError('malformed Content-Length');
      this.#left = Number(length);
      this.#state = 'to-length';
    } else this.#state = 'to-close';
  }

  #readBody(bytes: Buffer, at: number): number {
    const stop = Math.min(bytes.length, at + this.#left);
    this.#left -= stop - at;
    const isLast = this.#left === 0;
    if (isLast) this.#state = this.#state === 'chunk' ? 'chunk-end' : 'over';
    this.#events.received(at === 0 && stop === bytes.length ? bytes : bytes.subarray(at, stop));
    if (isLast && this.#state === 'over') this.#events.ended();
    return stop;
  }

  /** Parses one byte of chunk framing. A line ends with LF, and a preceding CR is ignored. */
  #readFraming(byte: number): void {
    switch (this.#state) {
      case 'chunk-size': {
        const digit = hexDigit(byte);
        if (digit >= 0) {
          if (++this.#digits > MAX_CHUNK_DIGITS) throw new ResponseError('a chunk is too large');
          this.#left = this.#left * 16 + digit;
        } else if (this.#digits === 0) throw new ResponseError('malformed chunk');
        else if (byte === LF) this.#beginChunk();
        else if (byte === CR || byte === 0x3b || byte === 0x20 || byte === 0x09)
          this.#state = 'chunk-extension';
        else throw new ResponseError('malformed chunk');
        break;
      }
      case 'chunk-extension':
        if (byte === LF) this.#beginChunk();
        break;
      case 'chunk-end':
        if (byte === LF) this.#state = 'chunk-size';
        else if (byte !== CR) throw new ResponseError('malformed end of a chunk');
        break;
      default:
        // Skip the trailer, which ends with an empty line.
        if (byte === LF) {
          if (this.#lineBytes === 0) this.#end();
          this.#lineBytes = 0;
        } else if (byte !== CR) this.#lineBytes++;
    }
  }

  #beginChunk(): void {
    this.#digits = 0;
    this.#state = this.#left === 0 ? 'trailer' : 'chunk';
  }

  #end(): void {
    this.#state = 'over';
    this.#events.ended();
  }
}

type Field = Readonly<Record<'line' | 'name' | 'key' | 'value', string>>;

/** The last field at each position of a head. A server repeats most of them in every response. */
const recentFields: Field[] = [];
const MAX_RECENT_FIELDS = 32;

function parseField(line: string, position: number): Field {
  const recent = recentFields[position];
  if (recent?.line === line) return recent;
  const [, name, value] = HEADER_LINE.exec(line) ?? [];
  if (name === undefined || value === undefined) throw new ResponseError('malformed header in a response');
  const field = { line, name, key: name.toLowerCase(), value };
  if (position < MAX_RECENT_FIELDS) recentFields[position] = field;
  return field;
}

function hexDigit(byte: number): number {
  if (byte >= 0x30 && byte <= 0x39) return byte - 0x30;
  const lower = byte | 0x20;
  return lower >= 0x61 && lower <= 0x66 ? lower - 0x57 : -1;
}
