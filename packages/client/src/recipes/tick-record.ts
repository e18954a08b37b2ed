/**
 * The key `last` of a schedule: `TIME LEASE FROM-TO…`. TIME is the latest tick that was started and never decreases, and LEASE
 * identifies the writer. Each FROM-TO is a gap, in Unix milliseconds, inside which no tick was started.
 *
 * Clients of 0.4 read only TIME and drop the gaps, so they cannot repeat a tick either.
 */
import { CompareTarget } from '@quorate/proto';
import { isTransient, OutcomeUnknownError } from '../connection/request-error.ts';
import type { Services } from '../connection/services.ts';
import { ValidationError } from '../keyspace/codec.ts';
import { revisionOf } from '../keyspace/scope.ts';
import { stillHeld } from '../keyspace/transaction.ts';
import { type OnObstacle, persevere } from './acquire.ts';
import { type Claim, ClaimLostError } from './claim.ts';

export interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Position {
  readonly timeMs: number;
  readonly gaps: readonly Gap[];
}

/**
 * Whether a gap lies before the schedule's creation. Clients of 0.5 record such a gap from 0, and may advance its start. Every
 * other gap ends at a tick, which is a whole second.
 */
function precedesCreation({ fromMs, toMs }: Gap): boolean {
  return fromMs === 0 || toMs % 1000 !== 0;
}

/** One leader's access to the record. */
export class TickRecord {
  readonly #client: Services;
  readonly #key: Uint8Array;
  readonly #claim: Claim;
  readonly #onObstacle: OnObstacle;
  #modRevision = 0;
  #version = 0;

  constructor(client: Services, key: Uint8Array, claim: Claim, onObstacle: OnObstacle) {
    this.#client = client;
    this.#key = key;
    this.#claim = claim;
    this.#onObstacle = onObstacle;
  }

  async read(signal: AbortSignal): Promise<Position> {
    const stored = await this.#client.kv.get(this.#key, { signal });
    this.#modRevision = stored?.modRevision ?? 0;
    this.#version = stored?.version ?? 0;
    if (stored === undefined) {
      // A new schedule starts now. Recording that lets a successor catch up on the first tick.
      return this.write({ timeMs: Date.now(), gaps: [] }, signal);
    }
    const text = Buffer.from(stored.value).toString();
    const timeMs = Date.parse(text.split(' ')[0] ?? '');
    if (Number.isNaN(timeMs)) throw new ValidationError(this.#key, [{ message: 'not the time of a tick' }]);
    const gaps = Array.from(text.matchAll(/ (\d+)-(\d+)/g), ([, from, to]) => ({
      fromMs: Number(from),
      toMs: Number(to),
    }));
    return { timeMs, gaps: gaps.filter((gap) => !precedesCreation(gap)) };
  }

  /**
   * Throws ClaimLostError unless this leader has recorded the position.
   * @param onUnknown called before an error is thrown, if the position may have been recorded all the same
   */
  async write(position: Position, signal: AbortSignal, onUnknown?: () => void): Promise<Position> {
    const key = this.#key;
    const claim = this.#claim;
    const gaps = position.gaps.map(({ fromMs, toMs }) => `${fromMs}-${toMs}`);
    const value = Buffer.from(
      [new Date(position.timeMs).toISOString(), claim.lease.toString(16), ...gaps].join(' '),
    );
    const request = {
      compare: [stillHeld(claim), { key, target: CompareTarget.MOD, modRevision: this.#modRevision }],
      success: [{ requestPut: { key, value } }],
      failure: [{ requestRange: { key } }],
    };
    let mayBeRecorded = false;
    const attempt = () =>
      this.#client.kv.txn(request, { signal, idempotent: true }).catch((error: unknown) => {
        mayBeRecorded ||= error instanceof OutcomeUnknownError;
        throw error;
      });
    const response = await persevere(this.#client, signal, attempt, isTransient, this.#onObstacle).catch(
      (error: unknown) => {
        if (mayBeRecorded) onUnknown?.();
        throw error;
      },
    );
    // A resent request finds its own write.
    const stored = response.responses[0]?.responseRange?.kvs[0];
    if (response.succeeded) this.#modRevision = revisionOf(response);
    else if (stored !== undefined && value.equals(stored.value)) this.#modRevision = stored.modRevision;
    else {
      // A successor may have replaced the write of an earlier attempt.
      if (stored !== undefined && stored.version > this.#version + 1) onUnknown?.();
      throw new ClaimLostError(
        claim.key,
        'it ended, or the last tick was changed, before the next was recorded',
      );
    }
    this.#version++;
    return position;
  }
}
