// The witness's record: a line with the format and a checksum, and a line of JSON.
import { utf8Bytes, utf8Text } from '@quorate/base';
import { crc32c } from '@quorate/host';
import { toPeerJson } from '../../contracts/peer-json.ts';
import type { Floor, Holder, Registration } from '../../contracts/witness.ts';
import {
  isCount,
  jsonFields,
  parseFloor,
  parseHolder,
  parseRegistration,
} from '../../datadir/witness-json.ts';

export interface WitnessRecord {
  readonly history: string;
  readonly registration: Registration;
  /** Undefined while the record is free. */
  readonly holder: Holder | undefined;
  readonly floor: Floor;
  /** Higher in each version (rule 8). A member of 0.10 writes none. */
  readonly counter?: number;
  /** The ID of the recovered or restored history that has replaced this one (rule 9). */
  readonly retiredBy?: string;
  /** A hash of each voter's peer URLs. A recovered member of 0.10 retires the record only if it finds its own. */
  readonly addresses?: readonly string[];
}

/** Each history has its own objects, so a restored or recovered cluster can keep its URL. */
export const recordNameOf = (historyId: string | undefined): string => `${historyId}.record`;

const headerOf = (json: string): string => `quorate-witness 1 ${crc32c(utf8Bytes(json)).toString(16)}`;

/** @param nonce makes the bytes unique, because S3 derives an object's version from its bytes */
export function encodeRecord(record: WitnessRecord, nonce: string): Uint8Array {
  const json = toPeerJson({ ...record, nonce });
  return utf8Bytes(`${headerOf(json)}\n${json}\n`);
}

/** Undefined if it is damaged, or has a newer format. */
export function parseRecord(bytes: Uint8Array): WitnessRecord | undefined {
  const [header, json = ''] = utf8Text(bytes).split('\n');
  if (header !== headerOf(json)) return undefined;
  const fields = jsonFields<WitnessRecord>(json);
  const { history, addresses, counter, retiredBy } = fields;
  const registration = parseRegistration(fields.registration);
  const [holder, floor] = [parseHolder(fields.holder), parseFloor(fields.floor)];
  if (typeof history !== 'string' || registration === undefined || floor === undefined) return undefined;
  return holder === undefined && fields.holder !== undefined
    ? undefined
    : {
        history,
        registration,
        holder,
        floor,
        ...(isCount(counter) && { counter }),
        ...(typeof retiredBy === 'string' && { retiredBy }),
        ...(Array.isArray(addresses) && { addresses: addresses.filter((one) => typeof one === 'string') }),
      };
}
