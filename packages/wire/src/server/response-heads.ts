// Writes gRPC response headers and trailers, mostly from cached frames, and status-only HTTP responses.

import type { MetadataPair } from '../grpc/metadata.ts';
import { Flag } from '../h2/frame.ts';
import { encodeGrpcMessage } from '../h2/heads.ts';
import type { Sender } from '../h2/sender.ts';
import { Template } from '../h2/template.ts';
import { type HpackEncoder, Indexing } from '../hpack/encoder.ts';

export class ResponseHeads {
  readonly #encoder: HpackEncoder;
  readonly #sender: Sender;
  readonly #headers = new Template();
  /** The content type in `#headers`. */
  #contentType = '';
  readonly #okTrailers = new Template();

  constructor(encoder: HpackEncoder, sender: Sender) {
    this.#encoder = encoder;
    this.#sender = sender;
  }

  /** @param contentType the request's, which grpc-go repeats */
  headers(id: number, contentType: string, extra: readonly MetadataPair[] | undefined, gzip: boolean): void {
    const plain = extra === undefined && !gzip;
    if (plain && contentType === this.#contentType && this.#fromTemplate(this.#headers, id)) return;
    const encoder = this.#encoder;
    const before = encoder.generation;
    encoder.begin();
    encoder.field(':status', '200');
    encoder.field('content-type', contentType);
    if (gzip) encoder.field('grpc-encoding', 'gzip');
    writePairs(encoder, extra);
    this.#sender.headers(id, encoder.block(), false);
    if (plain && encoder.generation === before) {
      this.#contentType = contentType;
      this.#headers.set(encoder.block(), Flag.endHeaders, before);
    }
  }

  trailers(id: number, code: number, message: string, extra: readonly MetadataPair[] | undefined): void {
    const plain = code === 0 && message === '' && extra === undefined;
    if (plain && this.#fromTemplate(this.#okTrailers, id)) return;
    const encoder = this.#encoder;
    const before = encoder.generation;
    encoder.begin();
    this.#status(code, message);
    writePairs(encoder, extra);
    this.#sender.headers(id, encoder.block(), true);
    if (plain && encoder.generation === before) {
      this.#okTrailers.set(encoder.block(), Flag.endHeaders | Flag.endStream, before);
    }
  }

  /** A response without messages, in one HEADERS frame. */
  trailersOnly(
    id: number,
    contentType: string,
    code: number,
    message: string,
    headers: readonly MetadataPair[] | undefined,
    trailers: readonly MetadataPair[] | undefined,
  ): void {
    const encoder = this.#encoder;
    encoder.begin();
    encoder.field(':status', '200');
    encoder.field('content-type', contentType);
    this.#status(code, message);
    writePairs(encoder, headers);
    writePairs(encoder, trailers);
    this.#sender.headers(id, encoder.block(), true);
  }

  #status(code: number, message: string): void {
    this.#encoder.field('grpc-status', String(code));
    this.#encoder.field(
      'grpc-message',
      encodeGrpcMessage(message),
      message === '' ? Indexing.add : Indexing.none,
    );
  }

  #fromTemplate(template: Template, id: number): boolean {
    if (template.generation !== this.#encoder.generation || this.#encoder.updateDue) return false;
    this.#sender.frame(template.frame, id);
    return true;
  }

  /** The response to a request that is not valid gRPC. */
  refusal(id: number, status: number, code: number, message: string): void {
    const encoder = this.#encoder;
    encoder.begin();
    encoder.field(':status', String(status), Indexing.none);
    encoder.field('content-type', 'application/grpc');
    this.#status(code, message);
    this.#sender.headers(id, encoder.block(), true);
  }

  /** An HTTP status and nothing else. */
  bare(id: number, status: number): void {
    const encoder = this.#encoder;
    encoder.begin();
    encoder.field(':status', String(status), Indexing.none);
    encoder.field('content-length', '0', Indexing.none);
    this.#sender.headers(id, encoder.block(), true);
  }
}

function writePairs(
  encoder: { field(name: string, value: string, indexing: number): void },
  pairs: readonly MetadataPair[] | undefined,
): void {
  if (pairs !== undefined) for (const [name, value] of pairs) encoder.field(name, value, Indexing.none);
}
