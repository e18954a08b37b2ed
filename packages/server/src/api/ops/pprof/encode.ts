// Converts V8's profiles to the pprof format. A profile holds counts, and the names and positions of functions.
import type { HeapProfiler, Profiler, Runtime } from 'node:inspector';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { type FunctionInput, type LocationInput, Profile, type SampleInput, StringTable } from 'pprof-format';

type Unit = readonly [type: string, unit: string];

class ProfileBuilder {
  readonly samples: SampleInput[] = [];
  readonly #strings = new StringTable();
  readonly #functions: FunctionInput[] = [];
  readonly #locations: LocationInput[] = [];
  readonly #ids = new Map<string, number>();

  /** The ID of a function, which is also that of its only location. */
  locate({ functionName, url, scriptId, lineNumber, columnNumber }: Runtime.CallFrame): number {
    const line = lineNumber + 1;
    // Drop the pattern from the name of a regular expression's frame. V8 includes it, and it may have been built from user data.
    const name = functionName.replace(/^(RegExp)[:.] .*/s, '$1') || `anonymous:${line}`;
    const key = `${scriptId}:${line}:${columnNumber}:${name}`;
    let id = this.#ids.get(key);
    if (id === undefined) {
      id = this.#ids.size + 1;
      this.#ids.set(key, id);
      const filename = this.#strings.dedup(url.replace(/^file:\/\/|^data:.*/s, ''));
      this.#functions.push({ id, name: this.#strings.dedup(name), filename, startLine: line });
      this.#locations.push({ id, mappingId: 1, line: [{ functionId: id, line }] });
    }
    return id;
  }

  /** @param period the sampling interval, in the last unit */
  async encode(units: readonly Unit[], period: number, durationMs: number): Promise<Buffer> {
    const strings = this.#strings;
    const valueType = ([type, unit]: Unit) => ({ type: strings.dedup(type), unit: strings.dedup(unit) });
    const profile = new Profile({
      sampleType: units.map(valueType),
      periodType: valueType(units.at(-1) as Unit),
      period,
      timeNanos: BigInt(Math.round(Date.now() - durationMs)) * 1_000_000n,
      durationNanos: Math.round(durationMs * 1e6),
      // Declare that the profile already has its symbols. Otherwise pprof looks for an executable to take them from.
      mapping: [
        {
          id: 1,
          filename: strings.dedup('quorate'),
          hasFunctions: true,
          hasFilenames: true,
          hasLineNumbers: true,
        },
      ],
      sample: this.samples,
      location: this.#locations,
      function: this.#functions,
      stringTable: strings,
    });
    return promisify(gzip)(await profile.encodeAsync());
  }
}

export function encodeCpuProfile(profile: Profiler.Profile, intervalMs: number): Promise<Buffer> {
  const builder = new ProfileBuilder();
  const nodes = new Map(profile.nodes.map((node) => [node.id, node]));
  const period = intervalMs * 1e6;
  const visit = (id: number, callers: readonly number[]): void => {
    const { callFrame, hitCount = 0, children = [] } = nodes.get(id) as Profiler.ProfileNode;
    if (callFrame.functionName === '(idle)') return;
    const locationId = [builder.locate(callFrame), ...callers];
    if (hitCount > 0) builder.samples.push({ locationId, value: [hitCount, hitCount * period] });
    for (const child of children) visit(child, locationId);
  };
  for (const id of profile.nodes[0]?.children ?? []) visit(id, []);
  const durationMs = (profile.endTime - profile.startTime) / 1000;
  return builder.encode(
    [
      ['samples', 'count'],
      ['cpu', 'nanoseconds'],
    ],
    period,
    durationMs,
  );
}

export function encodeHeapProfile(
  { head }: HeapProfiler.SamplingHeapProfile,
  intervalBytes: number,
): Promise<Buffer> {
  const builder = new ProfileBuilder();
  const visit = (node: HeapProfiler.SamplingHeapProfileNode, callers: readonly number[]): void => {
    const locationId = [builder.locate(node.callFrame), ...callers];
    if (node.selfSize > 0) builder.samples.push({ locationId, value: [node.selfSize] });
    for (const child of node.children) visit(child, locationId);
  };
  for (const child of head.children) visit(child, []);
  return builder.encode([['inuse_space', 'bytes']], intervalBytes, 0);
}
