// The rows of a large range that must be sorted: the encoded key-values, plus numeric columns. There is no object per
// row, because the garbage collector would have to copy hundreds of thousands of them.
import { KeyValue, type RangeRequest, SortOrder, SortTarget } from '@quorate/proto';
import { KeyValueReader } from '@quorate/storage';
import { SlicedSort } from '../../tables/sliced-sort.ts';
import { type ChunkSource, RangeBody } from './range-body.ts';

const reader = new KeyValueReader();
const other = new KeyValueReader();
const noBytes = new Uint8Array(0);
/** A double represents this many bytes exactly. */
const WEIGHT_BYTES = 6;

export class RangeRows {
  count = 0;
  readonly #request: RangeRequest;
  readonly #body: RangeBody;
  /** The location of each row's field in the body. */
  readonly #chunks: Uint32Array;
  readonly #starts: Uint32Array;
  readonly #kvStarts: Uint32Array;
  readonly #ends: Uint32Array;
  /** Each row's sort key, or a prefix of it. */
  readonly #weights: Float64Array;

  /** @param capacity the maximum number of rows */
  constructor(request: RangeRequest, capacity: number, pool: ChunkSource) {
    this.#request = request;
    this.#body = new RangeBody(pool);
    this.#chunks = new Uint32Array(capacity);
    this.#starts = new Uint32Array(capacity);
    this.#kvStarts = new Uint32Array(capacity);
    this.#ends = new Uint32Array(capacity);
    this.#weights = new Float64Array(capacity);
  }

  get heldBytes(): number {
    return this.#body.heldBytes;
  }

  /** Adds a key-value if it passes the request's filters. Must be called in key order. */
  add(kv: Uint8Array): void {
    const { maxModRevision, minModRevision, maxCreateRevision, minCreateRevision } = this.#request;
    reader.parse(kv);
    const { modRevision, createRevision } = reader;
    if (maxModRevision !== 0 && modRevision > maxModRevision) return;
    if (minModRevision !== 0 && modRevision < minModRevision) return;
    if (maxCreateRevision !== 0 && createRevision > maxCreateRevision) return;
    if (minCreateRevision !== 0 && createRevision < minCreateRevision) return;
    const body = this.#body;
    const row = this.count++;
    body.append(kv);
    this.#chunks[row] = body.chunkNumber;
    this.#starts[row] = body.fieldStart;
    this.#kvStarts[row] = body.kvStart;
    this.#ends[row] = body.fieldEnd;
    this.#weights[row] = weightOf(kv, this.#request.sortTarget);
  }

  /** The sort that the request asks for, or undefined if the rows are already in order. The default is ascending. */
  sort(): SlicedSort | undefined {
    const { sortOrder, sortTarget } = this.#request;
    const weights = this.#weights;
    const sign = sortOrder === SortOrder.DESCEND ? -1 : 1;
    switch (sortTarget) {
      case SortTarget.KEY:
        if (sign > 0) return undefined;
        return new SlicedSort(this.count, (a, b) => b - a);
      case SortTarget.VALUE:
        return new SlicedSort(
          this.count,
          (a, b) =>
            sign * ((weights[a] as number) - (weights[b] as number) || this.#compareValues(a, b)) || a - b,
        );
      default:
        return new SlicedSort(
          this.count,
          (a, b) => sign * ((weights[a] as number) - (weights[b] as number)) || a - b,
        );
    }
  }

  /** Appends a row to the response body. */
  copyTo(response: RangeBody, row: number): void {
    const chunk = this.#body.chunk(this.#chunks[row] as number);
    const { keysOnly, sortTarget } = this.#request;
    if (keysOnly && sortTarget === SortTarget.VALUE) {
      const kv = KeyValue.decode(chunk.subarray(this.#kvStarts[row], this.#ends[row]));
      kv.value = noBytes;
      response.append(KeyValue.encode(kv));
    } else {
      response.appendField(chunk, this.#starts[row] as number, this.#ends[row] as number);
    }
  }

  keyOf(row: number): Uint8Array {
    const chunk = this.#body.chunk(this.#chunks[row] as number);
    reader.parse(chunk, this.#kvStarts[row], this.#ends[row]);
    return chunk.subarray(reader.keyStart, reader.keyEnd);
  }

  /** Returns the chunks to the pool. */
  release(): void {
    this.#body.release();
  }

  #compareValues(a: number, b: number): number {
    const left = this.#body.chunk(this.#chunks[a] as number);
    const right = this.#body.chunk(this.#chunks[b] as number);
    reader.parse(left, this.#kvStarts[a], this.#ends[a]);
    other.parse(right, this.#kvStarts[b], this.#ends[b]);
    return left.compare(right, other.valueStart, other.valueEnd, reader.valueStart, reader.valueEnd);
  }
}

/** The sort key of the key-value that `reader` has just parsed. */
function weightOf(kv: Uint8Array, target: number): number {
  switch (target) {
    case SortTarget.VERSION:
      return reader.version;
    case SortTarget.CREATE:
      return reader.createRevision;
    case SortTarget.MOD:
      return reader.modRevision;
    case SortTarget.VALUE: {
      let weight = 0;
      for (let at = reader.valueStart; at < reader.valueStart + WEIGHT_BYTES; at++) {
        weight = weight * 256 + (at < reader.valueEnd ? (kv[at] as number) : 0);
      }
      return weight;
    }
    default:
      return 0;
  }
}
