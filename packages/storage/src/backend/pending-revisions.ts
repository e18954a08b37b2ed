// Appended revisions that are not committed yet, in ascending order, found by binary search. The columns are plain arrays that
// are reused for each batch, so a put allocates no object.

export class PendingRevisions {
  count = 0;
  /** The total size of the records. */
  bytes = 0;
  private mains = new Float64Array(1024);
  private subMarks = new Int32Array(1024);
  private starts = new Int32Array(1024);
  private ends = new Int32Array(1024);
  private buffers: (Uint8Array | undefined)[] = [];

  add(main: number, subMark: number, buffer: Uint8Array, start: number, end: number): void {
    const at = this.count++;
    if (at === this.mains.length) this.grow(2 * at);
    this.mains[at] = main;
    this.subMarks[at] = subMark;
    this.starts[at] = start;
    this.ends[at] = end;
    this.buffers[at] = buffer;
    this.bytes += end - start;
  }

  /** Moves later revisions here, column by column. */
  takeAll(later: PendingRevisions): void {
    const { count } = this;
    if (count === 0) {
      [this.mains, later.mains] = [later.mains, this.mains];
      [this.subMarks, later.subMarks] = [later.subMarks, this.subMarks];
      [this.starts, later.starts] = [later.starts, this.starts];
      [this.ends, later.ends] = [later.ends, this.ends];
      [this.buffers, later.buffers] = [later.buffers, this.buffers];
    } else {
      if (count + later.count > this.mains.length) this.grow(count + later.count);
      this.mains.set(later.mains.subarray(0, later.count), count);
      this.subMarks.set(later.subMarks.subarray(0, later.count), count);
      this.starts.set(later.starts.subarray(0, later.count), count);
      this.ends.set(later.ends.subarray(0, later.count), count);
      this.buffers = this.buffers.concat(later.buffers);
    }
    this.count += later.count;
    this.bytes += later.bytes;
    later.clear();
  }

  main(at: number): number {
    return this.mains[at] as number;
  }
  subMark(at: number): number {
    return this.subMarks[at] as number;
  }
  /** Valid only while the revision is pending. */
  view(at: number): Uint8Array {
    return (this.buffers[at] as Uint8Array).subarray(this.starts[at] as number, this.ends[at] as number);
  }

  /** Position of the first revision not below (main, sub). */
  lowerBound(main: number, sub: number): number {
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const heldMain = this.mains[middle] as number;
      if (heldMain < main || (heldMain === main && (this.subMarks[middle] as number) >> 1 < sub))
        low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Position of exactly this revision, or −1. */
  find(main: number, subMark: number): number {
    if (this.count === 0 || main < (this.mains[0] as number)) return -1;
    const at = this.lowerBound(main, subMark >> 1);
    return at < this.count && this.mains[at] === main && this.subMarks[at] === subMark ? at : -1;
  }

  /** The size of what `packInto` writes. */
  get packedBytes(): number {
    let total = 0;
    for (let from = 0, to = 0; from < this.count; from = to) {
      to = this.endOfRun(from);
      total += (this.ends[to - 1] as number) - (this.starts[from] as number);
    }
    return total;
  }

  /** Copies all records to `bytes`, and the main, subMark, offset and length of each to `table`. */
  packInto(bytes: Uint8Array, table: Float64Array): void {
    for (let from = 0, to = 0, end = 0; from < this.count; from = to) {
      to = this.endOfRun(from);
      const first = this.starts[from] as number;
      bytes.set((this.buffers[from] as Uint8Array).subarray(first, this.ends[to - 1]), end);
      for (let at = from; at < to; at++) {
        table[at * 4] = this.mains[at] as number;
        table[at * 4 + 1] = this.subMarks[at] as number;
        table[at * 4 + 2] = end + (this.starts[at] as number) - first;
        table[at * 4 + 3] = (this.ends[at] as number) - (this.starts[at] as number);
      }
      end += (this.ends[to - 1] as number) - first;
    }
  }

  /** Records that follow each other in one buffer are copied at once, with the gaps between them. */
  private endOfRun(from: number): number {
    const { buffers, starts, ends } = this;
    let to = from + 1;
    while (to < this.count && buffers[to] === buffers[from] && starts[to]! >= ends[to - 1]!) to++;
    return to;
  }

  /** Appends all records to a backend, without copying them. */
  appendTo(backend: {
    appendRevision(
      main: number,
      sub: number,
      tombstone: boolean,
      bytes: Uint8Array,
      start: number,
      end: number,
    ): void;
  }): void {
    for (let at = 0; at < this.count; at++) {
      const subMark = this.subMark(at);
      const bytes = this.buffers[at] as Uint8Array;
      backend.appendRevision(
        this.main(at),
        subMark >> 1,
        (subMark & 1) === 1,
        bytes,
        this.starts[at]!,
        this.ends[at]!,
      );
    }
  }

  clear(): void {
    this.count = 0;
    this.bytes = 0;
    this.buffers.length = 0;
  }

  private grow(size: number): void {
    const enlarge = <T extends Float64Array | Int32Array>(from: T, to: T): T => {
      to.set(from);
      return to;
    };
    this.mains = enlarge(this.mains, new Float64Array(size));
    this.subMarks = enlarge(this.subMarks, new Int32Array(size));
    this.starts = enlarge(this.starts, new Int32Array(size));
    this.ends = enlarge(this.ends, new Int32Array(size));
  }
}
