// Encodes a member's watch response once for all the watchers that receive the same part of it.
import { Event, WatchResponse } from '@quorate/proto';
import type { Watcher } from './watch-types.ts';

export class SharedResponse {
  readonly #response: WatchResponse;
  readonly #fragmentBytes: number;
  /** Encoded messages, by the index of their first event. */
  readonly #whole: (readonly Uint8Array[])[] = [];
  readonly #fragmented: (readonly Uint8Array[])[] = [];

  constructor(response: WatchResponse, fragmentBytes: number) {
    this.#response = response;
    this.#fragmentBytes = fragmentBytes;
  }

  /** The messages for a watcher, without a watch ID and without the events that precede its position. */
  messagesFor({ nextRevision, request }: Watcher): readonly Uint8Array[] {
    const { events } = this.#response;
    let first = 0;
    while (first < events.length && (events[first]?.kv?.modRevision ?? 0) < nextRevision) first++;
    if (events.length === 0 ? !request.progressNotify : first === events.length) return [];
    const encoded = request.fragment ? this.#fragmented : this.#whole;
    const messages =
      encoded[first] ??
      this.#encode(request.fragment ? this.#split(events.slice(first)) : [events.slice(first)]);
    encoded[first] = messages;
    return messages;
  }

  #encode(parts: readonly Event[][]): Uint8Array[] {
    return parts.map((events, index) =>
      WatchResponse.encode({ ...this.#response, watchId: 0, events, fragment: index < parts.length - 1 }),
    );
  }

  #split(events: readonly Event[]): Event[][] {
    let part: Event[] = [];
    let partBytes = 0;
    const parts = [part];
    for (const event of events) {
      const bytes = Event.encodedSize(event);
      if (part.length > 0 && partBytes + bytes > this.#fragmentBytes) {
        part = [];
        partBytes = 0;
        parts.push(part);
      }
      part.push(event);
      partBytes += bytes;
    }
    return parts;
  }
}
