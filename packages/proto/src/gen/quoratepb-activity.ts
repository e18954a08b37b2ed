// Generated from proto/quorate/activity.proto by scripts/build/generate.mjs. Do not edit.
import { MessageType, fieldInfo } from '../runtime/message-type.ts';
import { EMPTY_BYTES, cursor, misplacedEnd, readBool, readInt64Number, readLength, readString, readTag, skipField, viewBytes, wrongWireType } from '../runtime/reader.ts';
import { isBytes, isMessage, wrongType } from '../runtime/type-checks.ts';
import { bytesSize, int64Size, lengths, reserveLength, stringSize, varintSize, writeBytes, writeInt64, writeString, writeVarint } from '../runtime/writer.ts';
import { ResponseHeader, emptyResponseHeader, readResponseHeader, sizeResponseHeader, writeResponseHeader } from './etcdserverpb-header.ts';

export interface ActivityUsage {
  name: Uint8Array;
  v2: boolean;
  other: boolean;
  requests: number;
  writes: number;
  errors: number;
  bytesIn: number;
  bytesOut: number;
  keysScanned: number;
}

export function emptyActivityUsage(): ActivityUsage {
  return {
    name: EMPTY_BYTES,
    v2: false,
    other: false,
    requests: 0,
    writes: 0,
    errors: 0,
    bytesIn: 0,
    bytesOut: 0,
    keysScanned: 0,
  };
}

function assignActivityUsage(m: ActivityUsage, init: Partial<ActivityUsage>): void {
  if (init.name !== undefined) m.name = init.name;
  if (init.v2 !== undefined) m.v2 = init.v2;
  if (init.other !== undefined) m.other = init.other;
  if (init.requests !== undefined) m.requests = init.requests;
  if (init.writes !== undefined) m.writes = init.writes;
  if (init.errors !== undefined) m.errors = init.errors;
  if (init.bytesIn !== undefined) m.bytesIn = init.bytesIn;
  if (init.bytesOut !== undefined) m.bytesOut = init.bytesOut;
  if (init.keysScanned !== undefined) m.keysScanned = init.keysScanned;
}

export function sizeActivityUsage(m: ActivityUsage): number {
  let n = 0;
  if (!isBytes(m.name)) throw wrongType('ActivityUsage.name', 'a string or Uint8Array', m.name);
  if (m.name.length !== 0) {
    const length = bytesSize(m.name);
    n += 1 + varintSize(length) + length;
  }
  if (m.v2 !== undefined && typeof m.v2 !== 'boolean') throw wrongType('ActivityUsage.v2', 'a boolean', m.v2);
  if (m.v2) {
    n += 1 + 1;
  }
  if (m.other !== undefined && typeof m.other !== 'boolean') throw wrongType('ActivityUsage.other', 'a boolean', m.other);
  if (m.other) {
    n += 1 + 1;
  }
  if (typeof m.requests !== 'number') throw wrongType('ActivityUsage.requests', 'a number', m.requests);
  if (m.requests !== 0) {
    n += 1 + int64Size(m.requests);
  }
  if (typeof m.writes !== 'number') throw wrongType('ActivityUsage.writes', 'a number', m.writes);
  if (m.writes !== 0) {
    n += 1 + int64Size(m.writes);
  }
  if (typeof m.errors !== 'number') throw wrongType('ActivityUsage.errors', 'a number', m.errors);
  if (m.errors !== 0) {
    n += 1 + int64Size(m.errors);
  }
  if (typeof m.bytesIn !== 'number') throw wrongType('ActivityUsage.bytesIn', 'a number', m.bytesIn);
  if (m.bytesIn !== 0) {
    n += 1 + int64Size(m.bytesIn);
  }
  if (typeof m.bytesOut !== 'number') throw wrongType('ActivityUsage.bytesOut', 'a number', m.bytesOut);
  if (m.bytesOut !== 0) {
    n += 1 + int64Size(m.bytesOut);
  }
  if (typeof m.keysScanned !== 'number') throw wrongType('ActivityUsage.keysScanned', 'a number', m.keysScanned);
  if (m.keysScanned !== 0) {
    n += 1 + int64Size(m.keysScanned);
  }
  return n;
}

export function writeActivityUsage(m: ActivityUsage, b: Buffer, start: number): number {
  let p = start;
  if (m.name.length !== 0) {
    b[p++] = 10;
    p = writeBytes(b, p, m.name);
  }
  if (m.v2) {
    b[p++] = 16;
    b[p++] = m.v2 ? 1 : 0;
  }
  if (m.other) {
    b[p++] = 24;
    b[p++] = m.other ? 1 : 0;
  }
  if (m.requests !== 0) {
    b[p++] = 32;
    p = writeInt64(b, p, m.requests);
  }
  if (m.writes !== 0) {
    b[p++] = 40;
    p = writeInt64(b, p, m.writes);
  }
  if (m.errors !== 0) {
    b[p++] = 48;
    p = writeInt64(b, p, m.errors);
  }
  if (m.bytesIn !== 0) {
    b[p++] = 56;
    p = writeInt64(b, p, m.bytesIn);
  }
  if (m.bytesOut !== 0) {
    b[p++] = 64;
    p = writeInt64(b, p, m.bytesOut);
  }
  if (m.keysScanned !== 0) {
    b[p++] = 72;
    p = writeInt64(b, p, m.keysScanned);
  }
  return p;
}

export function readActivityUsage(m: ActivityUsage, b: Uint8Array, start: number, end: number, _depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    switch (tag) {
      case 10: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.name = viewBytes(b, p, l);
        p += l;
        break;
      }
      case 16: {
        const v = b[p] as number;
        if (v < 128) {
          m.v2 = v !== 0;
          p++;
        } else {
          m.v2 = readBool(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 24: {
        const v = b[p] as number;
        if (v < 128) {
          m.other = v !== 0;
          p++;
        } else {
          m.other = readBool(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 32: {
        const v = b[p] as number;
        if (v < 128) {
          m.requests = v;
          p++;
        } else {
          m.requests = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 40: {
        const v = b[p] as number;
        if (v < 128) {
          m.writes = v;
          p++;
        } else {
          m.writes = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 48: {
        const v = b[p] as number;
        if (v < 128) {
          m.errors = v;
          p++;
        } else {
          m.errors = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 56: {
        const v = b[p] as number;
        if (v < 128) {
          m.bytesIn = v;
          p++;
        } else {
          m.bytesIn = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 64: {
        const v = b[p] as number;
        if (v < 128) {
          m.bytesOut = v;
          p++;
        } else {
          m.bytesOut = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 72: {
        const v = b[p] as number;
        if (v < 128) {
          m.keysScanned = v;
          p++;
        } else {
          m.keysScanned = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      default: {
        if (tag >>> 3 !== 0 && tag >>> 3 <= 9) throw wrongWireType(tag, 'quoratepb.ActivityUsage');
        p = skipField(b, p, end, tag);
      }
    }
  }
  if (p !== end) throw misplacedEnd('quoratepb.ActivityUsage');
}

export const ActivityUsage: MessageType<ActivityUsage> = /*#__PURE__*/ new MessageType<ActivityUsage>('quoratepb.ActivityUsage', {
  empty: emptyActivityUsage,
  assign: assignActivityUsage,
  size: sizeActivityUsage,
  write: writeActivityUsage,
  read: readActivityUsage,
  fields: () => [
    fieldInfo('name', 'name', 1, 'bytes'),
    fieldInfo('v2', 'v2', 2, 'bool'),
    fieldInfo('other', 'other', 3, 'bool'),
    fieldInfo('requests', 'requests', 4, 'int64'),
    fieldInfo('writes', 'writes', 5, 'int64'),
    fieldInfo('errors', 'errors', 6, 'int64'),
    fieldInfo('bytes_in', 'bytesIn', 7, 'int64'),
    fieldInfo('bytes_out', 'bytesOut', 8, 'int64'),
    fieldInfo('keys_scanned', 'keysScanned', 9, 'int64'),
  ],
});

export interface ActivitySource {
  v2: boolean;
  user: Uint8Array;
  client: string;
  key: Uint8Array;
  rangeEnd: Uint8Array;
}

export function emptyActivitySource(): ActivitySource {
  return {
    v2: false,
    user: EMPTY_BYTES,
    client: '',
    key: EMPTY_BYTES,
    rangeEnd: EMPTY_BYTES,
  };
}

function assignActivitySource(m: ActivitySource, init: Partial<ActivitySource>): void {
  if (init.v2 !== undefined) m.v2 = init.v2;
  if (init.user !== undefined) m.user = init.user;
  if (init.client !== undefined) m.client = init.client;
  if (init.key !== undefined) m.key = init.key;
  if (init.rangeEnd !== undefined) m.rangeEnd = init.rangeEnd;
}

export function sizeActivitySource(m: ActivitySource): number {
  let n = 0;
  if (m.v2 !== undefined && typeof m.v2 !== 'boolean') throw wrongType('ActivitySource.v2', 'a boolean', m.v2);
  if (m.v2) {
    n += 1 + 1;
  }
  if (!isBytes(m.user)) throw wrongType('ActivitySource.user', 'a string or Uint8Array', m.user);
  if (m.user.length !== 0) {
    const length = bytesSize(m.user);
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.client !== 'string') throw wrongType('ActivitySource.client', 'a string', m.client);
  if (m.client.length !== 0) {
    const length = stringSize(m.client);
    n += 1 + varintSize(length) + length;
  }
  if (!isBytes(m.key)) throw wrongType('ActivitySource.key', 'a string or Uint8Array', m.key);
  if (m.key.length !== 0) {
    const length = bytesSize(m.key);
    n += 1 + varintSize(length) + length;
  }
  if (!isBytes(m.rangeEnd)) throw wrongType('ActivitySource.rangeEnd', 'a string or Uint8Array', m.rangeEnd);
  if (m.rangeEnd.length !== 0) {
    const length = bytesSize(m.rangeEnd);
    n += 1 + varintSize(length) + length;
  }
  return n;
}

export function writeActivitySource(m: ActivitySource, b: Buffer, start: number): number {
  let p = start;
  if (m.v2) {
    b[p++] = 8;
    b[p++] = m.v2 ? 1 : 0;
  }
  if (m.user.length !== 0) {
    b[p++] = 18;
    p = writeBytes(b, p, m.user);
  }
  if (m.client.length !== 0) {
    b[p++] = 26;
    p = writeString(b, p, m.client);
  }
  if (m.key.length !== 0) {
    b[p++] = 34;
    p = writeBytes(b, p, m.key);
  }
  if (m.rangeEnd.length !== 0) {
    b[p++] = 42;
    p = writeBytes(b, p, m.rangeEnd);
  }
  return p;
}

export function readActivitySource(m: ActivitySource, b: Uint8Array, start: number, end: number, _depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    switch (tag) {
      case 8: {
        const v = b[p] as number;
        if (v < 128) {
          m.v2 = v !== 0;
          p++;
        } else {
          m.v2 = readBool(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 18: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.user = viewBytes(b, p, l);
        p += l;
        break;
      }
      case 26: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.client = readString(b, p, l);
        p += l;
        break;
      }
      case 34: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.key = viewBytes(b, p, l);
        p += l;
        break;
      }
      case 42: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.rangeEnd = viewBytes(b, p, l);
        p += l;
        break;
      }
      default: {
        if (tag >>> 3 !== 0 && tag >>> 3 <= 5) throw wrongWireType(tag, 'quoratepb.ActivitySource');
        p = skipField(b, p, end, tag);
      }
    }
  }
  if (p !== end) throw misplacedEnd('quoratepb.ActivitySource');
}

export const ActivitySource: MessageType<ActivitySource> = /*#__PURE__*/ new MessageType<ActivitySource>('quoratepb.ActivitySource', {
  empty: emptyActivitySource,
  assign: assignActivitySource,
  size: sizeActivitySource,
  write: writeActivitySource,
  read: readActivitySource,
  fields: () => [
    fieldInfo('v2', 'v2', 1, 'bool'),
    fieldInfo('user', 'user', 2, 'bytes'),
    fieldInfo('client', 'client', 3, 'string'),
    fieldInfo('key', 'key', 4, 'bytes'),
    fieldInfo('range_end', 'rangeEnd', 5, 'bytes'),
  ],
});

export interface ActivitySlowRequest {
  source: ActivitySource | undefined;
  method: string;
  durationUs: number;
  ageMs: number;
  bytesIn: number;
  bytesOut: number;
  keysScanned: number;
  error: string;
}

export function emptyActivitySlowRequest(): ActivitySlowRequest {
  return {
    source: undefined,
    method: '',
    durationUs: 0,
    ageMs: 0,
    bytesIn: 0,
    bytesOut: 0,
    keysScanned: 0,
    error: '',
  };
}

function assignActivitySlowRequest(m: ActivitySlowRequest, init: Partial<ActivitySlowRequest>): void {
  if (init.source !== undefined) m.source = init.source;
  if (init.method !== undefined) m.method = init.method;
  if (init.durationUs !== undefined) m.durationUs = init.durationUs;
  if (init.ageMs !== undefined) m.ageMs = init.ageMs;
  if (init.bytesIn !== undefined) m.bytesIn = init.bytesIn;
  if (init.bytesOut !== undefined) m.bytesOut = init.bytesOut;
  if (init.keysScanned !== undefined) m.keysScanned = init.keysScanned;
  if (init.error !== undefined) m.error = init.error;
}

export function sizeActivitySlowRequest(m: ActivitySlowRequest): number {
  let n = 0;
  if (m.source !== undefined && !isMessage(m.source)) throw wrongType('ActivitySlowRequest.source', 'an object', m.source);
  if (m.source !== undefined) {
    const slot = reserveLength();
    const length = sizeActivitySource(m.source);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.method !== 'string') throw wrongType('ActivitySlowRequest.method', 'a string', m.method);
  if (m.method.length !== 0) {
    const length = stringSize(m.method);
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.durationUs !== 'number') throw wrongType('ActivitySlowRequest.durationUs', 'a number', m.durationUs);
  if (m.durationUs !== 0) {
    n += 1 + int64Size(m.durationUs);
  }
  if (typeof m.ageMs !== 'number') throw wrongType('ActivitySlowRequest.ageMs', 'a number', m.ageMs);
  if (m.ageMs !== 0) {
    n += 1 + int64Size(m.ageMs);
  }
  if (typeof m.bytesIn !== 'number') throw wrongType('ActivitySlowRequest.bytesIn', 'a number', m.bytesIn);
  if (m.bytesIn !== 0) {
    n += 1 + int64Size(m.bytesIn);
  }
  if (typeof m.bytesOut !== 'number') throw wrongType('ActivitySlowRequest.bytesOut', 'a number', m.bytesOut);
  if (m.bytesOut !== 0) {
    n += 1 + int64Size(m.bytesOut);
  }
  if (typeof m.keysScanned !== 'number') throw wrongType('ActivitySlowRequest.keysScanned', 'a number', m.keysScanned);
  if (m.keysScanned !== 0) {
    n += 1 + int64Size(m.keysScanned);
  }
  if (typeof m.error !== 'string') throw wrongType('ActivitySlowRequest.error', 'a string', m.error);
  if (m.error.length !== 0) {
    const length = stringSize(m.error);
    n += 1 + varintSize(length) + length;
  }
  return n;
}

export function writeActivitySlowRequest(m: ActivitySlowRequest, b: Buffer, start: number): number {
  let p = start;
  if (m.source !== undefined) {
    b[p++] = 10;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivitySource(m.source, b, p);
  }
  if (m.method.length !== 0) {
    b[p++] = 18;
    p = writeString(b, p, m.method);
  }
  if (m.durationUs !== 0) {
    b[p++] = 24;
    p = writeInt64(b, p, m.durationUs);
  }
  if (m.ageMs !== 0) {
    b[p++] = 32;
    p = writeInt64(b, p, m.ageMs);
  }
  if (m.bytesIn !== 0) {
    b[p++] = 40;
    p = writeInt64(b, p, m.bytesIn);
  }
  if (m.bytesOut !== 0) {
    b[p++] = 48;
    p = writeInt64(b, p, m.bytesOut);
  }
  if (m.keysScanned !== 0) {
    b[p++] = 56;
    p = writeInt64(b, p, m.keysScanned);
  }
  if (m.error.length !== 0) {
    b[p++] = 66;
    p = writeString(b, p, m.error);
  }
  return p;
}

export function readActivitySlowRequest(m: ActivitySlowRequest, b: Uint8Array, start: number, end: number, depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    switch (tag) {
      case 10: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = m.source ?? emptyActivitySource();
        readActivitySource(item, b, p, p + l, depth + 1);
        m.source = item;
        p += l;
        break;
      }
      case 18: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.method = readString(b, p, l);
        p += l;
        break;
      }
      case 24: {
        const v = b[p] as number;
        if (v < 128) {
          m.durationUs = v;
          p++;
        } else {
          m.durationUs = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 32: {
        const v = b[p] as number;
        if (v < 128) {
          m.ageMs = v;
          p++;
        } else {
          m.ageMs = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 40: {
        const v = b[p] as number;
        if (v < 128) {
          m.bytesIn = v;
          p++;
        } else {
          m.bytesIn = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 48: {
        const v = b[p] as number;
        if (v < 128) {
          m.bytesOut = v;
          p++;
        } else {
          m.bytesOut = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 56: {
        const v = b[p] as number;
        if (v < 128) {
          m.keysScanned = v;
          p++;
        } else {
          m.keysScanned = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 66: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.error = readString(b, p, l);
        p += l;
        break;
      }
      default: {
        if (tag >>> 3 !== 0 && tag >>> 3 <= 8) throw wrongWireType(tag, 'quoratepb.ActivitySlowRequest');
        p = skipField(b, p, end, tag);
      }
    }
  }
  if (p !== end) throw misplacedEnd('quoratepb.ActivitySlowRequest');
}

export const ActivitySlowRequest: MessageType<ActivitySlowRequest> = /*#__PURE__*/ new MessageType<ActivitySlowRequest>('quoratepb.ActivitySlowRequest', {
  empty: emptyActivitySlowRequest,
  assign: assignActivitySlowRequest,
  size: sizeActivitySlowRequest,
  write: writeActivitySlowRequest,
  read: readActivitySlowRequest,
  fields: () => [
    fieldInfo('source', 'source', 1, 'message', 0, () => ActivitySource),
    fieldInfo('method', 'method', 2, 'string'),
    fieldInfo('duration_us', 'durationUs', 3, 'int64'),
    fieldInfo('age_ms', 'ageMs', 4, 'int64'),
    fieldInfo('bytes_in', 'bytesIn', 5, 'int64'),
    fieldInfo('bytes_out', 'bytesOut', 6, 'int64'),
    fieldInfo('keys_scanned', 'keysScanned', 7, 'int64'),
    fieldInfo('error', 'error', 8, 'string'),
  ],
});

export interface ActivityWatchers {
  source: ActivitySource | undefined;
  count: number;
  lag: number;
  bufferedBytes: number;
}

export function emptyActivityWatchers(): ActivityWatchers {
  return {
    source: undefined,
    count: 0,
    lag: 0,
    bufferedBytes: 0,
  };
}

function assignActivityWatchers(m: ActivityWatchers, init: Partial<ActivityWatchers>): void {
  if (init.source !== undefined) m.source = init.source;
  if (init.count !== undefined) m.count = init.count;
  if (init.lag !== undefined) m.lag = init.lag;
  if (init.bufferedBytes !== undefined) m.bufferedBytes = init.bufferedBytes;
}

export function sizeActivityWatchers(m: ActivityWatchers): number {
  let n = 0;
  if (m.source !== undefined && !isMessage(m.source)) throw wrongType('ActivityWatchers.source', 'an object', m.source);
  if (m.source !== undefined) {
    const slot = reserveLength();
    const length = sizeActivitySource(m.source);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.count !== 'number') throw wrongType('ActivityWatchers.count', 'a number', m.count);
  if (m.count !== 0) {
    n += 1 + int64Size(m.count);
  }
  if (typeof m.lag !== 'number') throw wrongType('ActivityWatchers.lag', 'a number', m.lag);
  if (m.lag !== 0) {
    n += 1 + int64Size(m.lag);
  }
  if (typeof m.bufferedBytes !== 'number') throw wrongType('ActivityWatchers.bufferedBytes', 'a number', m.bufferedBytes);
  if (m.bufferedBytes !== 0) {
    n += 1 + int64Size(m.bufferedBytes);
  }
  return n;
}

export function writeActivityWatchers(m: ActivityWatchers, b: Buffer, start: number): number {
  let p = start;
  if (m.source !== undefined) {
    b[p++] = 10;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivitySource(m.source, b, p);
  }
  if (m.count !== 0) {
    b[p++] = 16;
    p = writeInt64(b, p, m.count);
  }
  if (m.lag !== 0) {
    b[p++] = 24;
    p = writeInt64(b, p, m.lag);
  }
  if (m.bufferedBytes !== 0) {
    b[p++] = 32;
    p = writeInt64(b, p, m.bufferedBytes);
  }
  return p;
}

export function readActivityWatchers(m: ActivityWatchers, b: Uint8Array, start: number, end: number, depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    switch (tag) {
      case 10: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = m.source ?? emptyActivitySource();
        readActivitySource(item, b, p, p + l, depth + 1);
        m.source = item;
        p += l;
        break;
      }
      case 16: {
        const v = b[p] as number;
        if (v < 128) {
          m.count = v;
          p++;
        } else {
          m.count = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 24: {
        const v = b[p] as number;
        if (v < 128) {
          m.lag = v;
          p++;
        } else {
          m.lag = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 32: {
        const v = b[p] as number;
        if (v < 128) {
          m.bufferedBytes = v;
          p++;
        } else {
          m.bufferedBytes = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      default: {
        if (tag >>> 3 !== 0 && tag >>> 3 <= 4) throw wrongWireType(tag, 'quoratepb.ActivityWatchers');
        p = skipField(b, p, end, tag);
      }
    }
  }
  if (p !== end) throw misplacedEnd('quoratepb.ActivityWatchers');
}

export const ActivityWatchers: MessageType<ActivityWatchers> = /*#__PURE__*/ new MessageType<ActivityWatchers>('quoratepb.ActivityWatchers', {
  empty: emptyActivityWatchers,
  assign: assignActivityWatchers,
  size: sizeActivityWatchers,
  write: writeActivityWatchers,
  read: readActivityWatchers,
  fields: () => [
    fieldInfo('source', 'source', 1, 'message', 0, () => ActivitySource),
    fieldInfo('count', 'count', 2, 'int64'),
    fieldInfo('lag', 'lag', 3, 'int64'),
    fieldInfo('buffered_bytes', 'bufferedBytes', 4, 'int64'),
  ],
});

export interface ActivityLeases {
  user: Uint8Array;
  client: string;
  other: boolean;
  leases: number;
  keys: number;
}

export function emptyActivityLeases(): ActivityLeases {
  return {
    user: EMPTY_BYTES,
    client: '',
    other: false,
    leases: 0,
    keys: 0,
  };
}

function assignActivityLeases(m: ActivityLeases, init: Partial<ActivityLeases>): void {
  if (init.user !== undefined) m.user = init.user;
  if (init.client !== undefined) m.client = init.client;
  if (init.other !== undefined) m.other = init.other;
  if (init.leases !== undefined) m.leases = init.leases;
  if (init.keys !== undefined) m.keys = init.keys;
}

export function sizeActivityLeases(m: ActivityLeases): number {
  let n = 0;
  if (!isBytes(m.user)) throw wrongType('ActivityLeases.user', 'a string or Uint8Array', m.user);
  if (m.user.length !== 0) {
    const length = bytesSize(m.user);
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.client !== 'string') throw wrongType('ActivityLeases.client', 'a string', m.client);
  if (m.client.length !== 0) {
    const length = stringSize(m.client);
    n += 1 + varintSize(length) + length;
  }
  if (m.other !== undefined && typeof m.other !== 'boolean') throw wrongType('ActivityLeases.other', 'a boolean', m.other);
  if (m.other) {
    n += 1 + 1;
  }
  if (typeof m.leases !== 'number') throw wrongType('ActivityLeases.leases', 'a number', m.leases);
  if (m.leases !== 0) {
    n += 1 + int64Size(m.leases);
  }
  if (typeof m.keys !== 'number') throw wrongType('ActivityLeases.keys', 'a number', m.keys);
  if (m.keys !== 0) {
    n += 1 + int64Size(m.keys);
  }
  return n;
}

export function writeActivityLeases(m: ActivityLeases, b: Buffer, start: number): number {
  let p = start;
  if (m.user.length !== 0) {
    b[p++] = 10;
    p = writeBytes(b, p, m.user);
  }
  if (m.client.length !== 0) {
    b[p++] = 18;
    p = writeString(b, p, m.client);
  }
  if (m.other) {
    b[p++] = 24;
    b[p++] = m.other ? 1 : 0;
  }
  if (m.leases !== 0) {
    b[p++] = 32;
    p = writeInt64(b, p, m.leases);
  }
  if (m.keys !== 0) {
    b[p++] = 40;
    p = writeInt64(b, p, m.keys);
  }
  return p;
}

export function readActivityLeases(m: ActivityLeases, b: Uint8Array, start: number, end: number, _depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    switch (tag) {
      case 10: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.user = viewBytes(b, p, l);
        p += l;
        break;
      }
      case 18: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.client = readString(b, p, l);
        p += l;
        break;
      }
      case 24: {
        const v = b[p] as number;
        if (v < 128) {
          m.other = v !== 0;
          p++;
        } else {
          m.other = readBool(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 32: {
        const v = b[p] as number;
        if (v < 128) {
          m.leases = v;
          p++;
        } else {
          m.leases = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 40: {
        const v = b[p] as number;
        if (v < 128) {
          m.keys = v;
          p++;
        } else {
          m.keys = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      default: {
        if (tag >>> 3 !== 0 && tag >>> 3 <= 5) throw wrongWireType(tag, 'quoratepb.ActivityLeases');
        p = skipField(b, p, end, tag);
      }
    }
  }
  if (p !== end) throw misplacedEnd('quoratepb.ActivityLeases');
}

export const ActivityLeases: MessageType<ActivityLeases> = /*#__PURE__*/ new MessageType<ActivityLeases>('quoratepb.ActivityLeases', {
  empty: emptyActivityLeases,
  assign: assignActivityLeases,
  size: sizeActivityLeases,
  write: writeActivityLeases,
  read: readActivityLeases,
  fields: () => [
    fieldInfo('user', 'user', 1, 'bytes'),
    fieldInfo('client', 'client', 2, 'string'),
    fieldInfo('other', 'other', 3, 'bool'),
    fieldInfo('leases', 'leases', 4, 'int64'),
    fieldInfo('keys', 'keys', 5, 'int64'),
  ],
});

export interface ActivityQuota {
  prefix: Uint8Array;
  keys: number;
  bytes: number;
  maxKeys: number;
  maxBytes: number;
  exceededWrites: number;
  warnOnly: boolean;
}

export function emptyActivityQuota(): ActivityQuota {
  return {
    prefix: EMPTY_BYTES,
    keys: 0,
    bytes: 0,
    maxKeys: 0,
    maxBytes: 0,
    exceededWrites: 0,
    warnOnly: false,
  };
}

function assignActivityQuota(m: ActivityQuota, init: Partial<ActivityQuota>): void {
  if (init.prefix !== undefined) m.prefix = init.prefix;
  if (init.keys !== undefined) m.keys = init.keys;
  if (init.bytes !== undefined) m.bytes = init.bytes;
  if (init.maxKeys !== undefined) m.maxKeys = init.maxKeys;
  if (init.maxBytes !== undefined) m.maxBytes = init.maxBytes;
  if (init.exceededWrites !== undefined) m.exceededWrites = init.exceededWrites;
  if (init.warnOnly !== undefined) m.warnOnly = init.warnOnly;
}

export function sizeActivityQuota(m: ActivityQuota): number {
  let n = 0;
  if (!isBytes(m.prefix)) throw wrongType('ActivityQuota.prefix', 'a string or Uint8Array', m.prefix);
  if (m.prefix.length !== 0) {
    const length = bytesSize(m.prefix);
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.keys !== 'number') throw wrongType('ActivityQuota.keys', 'a number', m.keys);
  if (m.keys !== 0) {
    n += 1 + int64Size(m.keys);
  }
  if (typeof m.bytes !== 'number') throw wrongType('ActivityQuota.bytes', 'a number', m.bytes);
  if (m.bytes !== 0) {
    n += 1 + int64Size(m.bytes);
  }
  if (typeof m.maxKeys !== 'number') throw wrongType('ActivityQuota.maxKeys', 'a number', m.maxKeys);
  if (m.maxKeys !== 0) {
    n += 1 + int64Size(m.maxKeys);
  }
  if (typeof m.maxBytes !== 'number') throw wrongType('ActivityQuota.maxBytes', 'a number', m.maxBytes);
  if (m.maxBytes !== 0) {
    n += 1 + int64Size(m.maxBytes);
  }
  if (typeof m.exceededWrites !== 'number') throw wrongType('ActivityQuota.exceededWrites', 'a number', m.exceededWrites);
  if (m.exceededWrites !== 0) {
    n += 1 + int64Size(m.exceededWrites);
  }
  if (m.warnOnly !== undefined && typeof m.warnOnly !== 'boolean') throw wrongType('ActivityQuota.warnOnly', 'a boolean', m.warnOnly);
  if (m.warnOnly) {
    n += 1 + 1;
  }
  return n;
}

export function writeActivityQuota(m: ActivityQuota, b: Buffer, start: number): number {
  let p = start;
  if (m.prefix.length !== 0) {
    b[p++] = 10;
    p = writeBytes(b, p, m.prefix);
  }
  if (m.keys !== 0) {
    b[p++] = 16;
    p = writeInt64(b, p, m.keys);
  }
  if (m.bytes !== 0) {
    b[p++] = 24;
    p = writeInt64(b, p, m.bytes);
  }
  if (m.maxKeys !== 0) {
    b[p++] = 32;
    p = writeInt64(b, p, m.maxKeys);
  }
  if (m.maxBytes !== 0) {
    b[p++] = 40;
    p = writeInt64(b, p, m.maxBytes);
  }
  if (m.exceededWrites !== 0) {
    b[p++] = 48;
    p = writeInt64(b, p, m.exceededWrites);
  }
  if (m.warnOnly) {
    b[p++] = 56;
    b[p++] = m.warnOnly ? 1 : 0;
  }
  return p;
}

export function readActivityQuota(m: ActivityQuota, b: Uint8Array, start: number, end: number, _depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    switch (tag) {
      case 10: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.prefix = viewBytes(b, p, l);
        p += l;
        break;
      }
      case 16: {
        const v = b[p] as number;
        if (v < 128) {
          m.keys = v;
          p++;
        } else {
          m.keys = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 24: {
        const v = b[p] as number;
        if (v < 128) {
          m.bytes = v;
          p++;
        } else {
          m.bytes = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 32: {
        const v = b[p] as number;
        if (v < 128) {
          m.maxKeys = v;
          p++;
        } else {
          m.maxKeys = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 40: {
        const v = b[p] as number;
        if (v < 128) {
          m.maxBytes = v;
          p++;
        } else {
          m.maxBytes = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 48: {
        const v = b[p] as number;
        if (v < 128) {
          m.exceededWrites = v;
          p++;
        } else {
          m.exceededWrites = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 56: {
        const v = b[p] as number;
        if (v < 128) {
          m.warnOnly = v !== 0;
          p++;
        } else {
          m.warnOnly = readBool(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      default: {
        if (tag >>> 3 !== 0 && tag >>> 3 <= 7) throw wrongWireType(tag, 'quoratepb.ActivityQuota');
        p = skipField(b, p, end, tag);
      }
    }
  }
  if (p !== end) throw misplacedEnd('quoratepb.ActivityQuota');
}

export const ActivityQuota: MessageType<ActivityQuota> = /*#__PURE__*/ new MessageType<ActivityQuota>('quoratepb.ActivityQuota', {
  empty: emptyActivityQuota,
  assign: assignActivityQuota,
  size: sizeActivityQuota,
  write: writeActivityQuota,
  read: readActivityQuota,
  fields: () => [
    fieldInfo('prefix', 'prefix', 1, 'bytes'),
    fieldInfo('keys', 'keys', 2, 'int64'),
    fieldInfo('bytes', 'bytes', 3, 'int64'),
    fieldInfo('max_keys', 'maxKeys', 4, 'int64'),
    fieldInfo('max_bytes', 'maxBytes', 5, 'int64'),
    fieldInfo('exceeded_writes', 'exceededWrites', 6, 'int64'),
    fieldInfo('warn_only', 'warnOnly', 7, 'bool'),
  ],
});

export interface ActivityHeldBack {
  source: ActivitySource | undefined;
  queue: string;
  waiting: number;
  queued: number;
  waitedUs: number;
  refused: number;
}

export function emptyActivityHeldBack(): ActivityHeldBack {
  return {
    source: undefined,
    queue: '',
    waiting: 0,
    queued: 0,
    waitedUs: 0,
    refused: 0,
  };
}

function assignActivityHeldBack(m: ActivityHeldBack, init: Partial<ActivityHeldBack>): void {
  if (init.source !== undefined) m.source = init.source;
  if (init.queue !== undefined) m.queue = init.queue;
  if (init.waiting !== undefined) m.waiting = init.waiting;
  if (init.queued !== undefined) m.queued = init.queued;
  if (init.waitedUs !== undefined) m.waitedUs = init.waitedUs;
  if (init.refused !== undefined) m.refused = init.refused;
}

export function sizeActivityHeldBack(m: ActivityHeldBack): number {
  let n = 0;
  if (m.source !== undefined && !isMessage(m.source)) throw wrongType('ActivityHeldBack.source', 'an object', m.source);
  if (m.source !== undefined) {
    const slot = reserveLength();
    const length = sizeActivitySource(m.source);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.queue !== 'string') throw wrongType('ActivityHeldBack.queue', 'a string', m.queue);
  if (m.queue.length !== 0) {
    const length = stringSize(m.queue);
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.waiting !== 'number') throw wrongType('ActivityHeldBack.waiting', 'a number', m.waiting);
  if (m.waiting !== 0) {
    n += 1 + int64Size(m.waiting);
  }
  if (typeof m.queued !== 'number') throw wrongType('ActivityHeldBack.queued', 'a number', m.queued);
  if (m.queued !== 0) {
    n += 1 + int64Size(m.queued);
  }
  if (typeof m.waitedUs !== 'number') throw wrongType('ActivityHeldBack.waitedUs', 'a number', m.waitedUs);
  if (m.waitedUs !== 0) {
    n += 1 + int64Size(m.waitedUs);
  }
  if (typeof m.refused !== 'number') throw wrongType('ActivityHeldBack.refused', 'a number', m.refused);
  if (m.refused !== 0) {
    n += 1 + int64Size(m.refused);
  }
  return n;
}

export function writeActivityHeldBack(m: ActivityHeldBack, b: Buffer, start: number): number {
  let p = start;
  if (m.source !== undefined) {
    b[p++] = 10;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivitySource(m.source, b, p);
  }
  if (m.queue.length !== 0) {
    b[p++] = 18;
    p = writeString(b, p, m.queue);
  }
  if (m.waiting !== 0) {
    b[p++] = 24;
    p = writeInt64(b, p, m.waiting);
  }
  if (m.queued !== 0) {
    b[p++] = 32;
    p = writeInt64(b, p, m.queued);
  }
  if (m.waitedUs !== 0) {
    b[p++] = 40;
    p = writeInt64(b, p, m.waitedUs);
  }
  if (m.refused !== 0) {
    b[p++] = 48;
    p = writeInt64(b, p, m.refused);
  }
  return p;
}

export function readActivityHeldBack(m: ActivityHeldBack, b: Uint8Array, start: number, end: number, depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    switch (tag) {
      case 10: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = m.source ?? emptyActivitySource();
        readActivitySource(item, b, p, p + l, depth + 1);
        m.source = item;
        p += l;
        break;
      }
      case 18: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.queue = readString(b, p, l);
        p += l;
        break;
      }
      case 24: {
        const v = b[p] as number;
        if (v < 128) {
          m.waiting = v;
          p++;
        } else {
          m.waiting = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 32: {
        const v = b[p] as number;
        if (v < 128) {
          m.queued = v;
          p++;
        } else {
          m.queued = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 40: {
        const v = b[p] as number;
        if (v < 128) {
          m.waitedUs = v;
          p++;
        } else {
          m.waitedUs = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 48: {
        const v = b[p] as number;
        if (v < 128) {
          m.refused = v;
          p++;
        } else {
          m.refused = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      default: {
        if (tag >>> 3 !== 0 && tag >>> 3 <= 6) throw wrongWireType(tag, 'quoratepb.ActivityHeldBack');
        p = skipField(b, p, end, tag);
      }
    }
  }
  if (p !== end) throw misplacedEnd('quoratepb.ActivityHeldBack');
}

export const ActivityHeldBack: MessageType<ActivityHeldBack> = /*#__PURE__*/ new MessageType<ActivityHeldBack>('quoratepb.ActivityHeldBack', {
  empty: emptyActivityHeldBack,
  assign: assignActivityHeldBack,
  size: sizeActivityHeldBack,
  write: writeActivityHeldBack,
  read: readActivityHeldBack,
  fields: () => [
    fieldInfo('source', 'source', 1, 'message', 0, () => ActivitySource),
    fieldInfo('queue', 'queue', 2, 'string'),
    fieldInfo('waiting', 'waiting', 3, 'int64'),
    fieldInfo('queued', 'queued', 4, 'int64'),
    fieldInfo('waited_us', 'waitedUs', 5, 'int64'),
    fieldInfo('refused', 'refused', 6, 'int64'),
  ],
});

export interface TopRequest {
}

export function emptyTopRequest(): TopRequest {
  return {};
}

function assignTopRequest(_m: TopRequest, _init: Partial<TopRequest>): void {
}

export function sizeTopRequest(_m: TopRequest): number {
  return 0;
}

export function writeTopRequest(_m: TopRequest, _b: Buffer, start: number): number {
  return start;
}

export function readTopRequest(_m: TopRequest, b: Uint8Array, start: number, end: number, _depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    p = skipField(b, p, end, tag);
  }
  if (p !== end) throw misplacedEnd('quoratepb.TopRequest');
}

export const TopRequest: MessageType<TopRequest> = /*#__PURE__*/ new MessageType<TopRequest>('quoratepb.TopRequest', {
  empty: emptyTopRequest,
  assign: assignTopRequest,
  size: sizeTopRequest,
  write: writeTopRequest,
  read: readTopRequest,
  fields: () => [],
});

export interface TopResponse {
  header: ResponseHeader | undefined;
  windowMs: number;
  sampled: boolean;
  v2Hidden: boolean;
  prefixes: ActivityUsage[];
  users: ActivityUsage[];
  clients: ActivityUsage[];
  methods: ActivityUsage[];
  slowest: ActivitySlowRequest[];
  watchers: ActivityWatchers[];
  watcherCount: number;
  leases: ActivityLeases[];
  leaseCount: number;
  quotas: ActivityQuota[];
  heldBack: ActivityHeldBack[];
  witness: string;
}

export function emptyTopResponse(): TopResponse {
  return {
    header: undefined,
    windowMs: 0,
    sampled: false,
    v2Hidden: false,
    prefixes: [],
    users: [],
    clients: [],
    methods: [],
    slowest: [],
    watchers: [],
    watcherCount: 0,
    leases: [],
    leaseCount: 0,
    quotas: [],
    heldBack: [],
    witness: '',
  };
}

function assignTopResponse(m: TopResponse, init: Partial<TopResponse>): void {
  if (init.header !== undefined) m.header = init.header;
  if (init.windowMs !== undefined) m.windowMs = init.windowMs;
  if (init.sampled !== undefined) m.sampled = init.sampled;
  if (init.v2Hidden !== undefined) m.v2Hidden = init.v2Hidden;
  if (init.prefixes !== undefined) m.prefixes = init.prefixes;
  if (init.users !== undefined) m.users = init.users;
  if (init.clients !== undefined) m.clients = init.clients;
  if (init.methods !== undefined) m.methods = init.methods;
  if (init.slowest !== undefined) m.slowest = init.slowest;
  if (init.watchers !== undefined) m.watchers = init.watchers;
  if (init.watcherCount !== undefined) m.watcherCount = init.watcherCount;
  if (init.leases !== undefined) m.leases = init.leases;
  if (init.leaseCount !== undefined) m.leaseCount = init.leaseCount;
  if (init.quotas !== undefined) m.quotas = init.quotas;
  if (init.heldBack !== undefined) m.heldBack = init.heldBack;
  if (init.witness !== undefined) m.witness = init.witness;
}

export function sizeTopResponse(m: TopResponse): number {
  let n = 0;
  if (m.header !== undefined && !isMessage(m.header)) throw wrongType('TopResponse.header', 'an object', m.header);
  if (m.header !== undefined) {
    const slot = reserveLength();
    const length = sizeResponseHeader(m.header);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.windowMs !== 'number') throw wrongType('TopResponse.windowMs', 'a number', m.windowMs);
  if (m.windowMs !== 0) {
    n += 1 + int64Size(m.windowMs);
  }
  if (m.sampled !== undefined && typeof m.sampled !== 'boolean') throw wrongType('TopResponse.sampled', 'a boolean', m.sampled);
  if (m.sampled) {
    n += 1 + 1;
  }
  if (m.v2Hidden !== undefined && typeof m.v2Hidden !== 'boolean') throw wrongType('TopResponse.v2Hidden', 'a boolean', m.v2Hidden);
  if (m.v2Hidden) {
    n += 1 + 1;
  }
  if (!Array.isArray(m.prefixes)) throw wrongType('TopResponse.prefixes', 'an array', m.prefixes);
  for (const item of m.prefixes) if (!isMessage(item)) throw wrongType('TopResponse.prefixes[]', 'an object', item);
  for (const item of m.prefixes) {
    const slot = reserveLength();
    const length = sizeActivityUsage(item);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (!Array.isArray(m.users)) throw wrongType('TopResponse.users', 'an array', m.users);
  for (const item of m.users) if (!isMessage(item)) throw wrongType('TopResponse.users[]', 'an object', item);
  for (const item of m.users) {
    const slot = reserveLength();
    const length = sizeActivityUsage(item);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (!Array.isArray(m.clients)) throw wrongType('TopResponse.clients', 'an array', m.clients);
  for (const item of m.clients) if (!isMessage(item)) throw wrongType('TopResponse.clients[]', 'an object', item);
  for (const item of m.clients) {
    const slot = reserveLength();
    const length = sizeActivityUsage(item);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (!Array.isArray(m.methods)) throw wrongType('TopResponse.methods', 'an array', m.methods);
  for (const item of m.methods) if (!isMessage(item)) throw wrongType('TopResponse.methods[]', 'an object', item);
  for (const item of m.methods) {
    const slot = reserveLength();
    const length = sizeActivityUsage(item);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (!Array.isArray(m.slowest)) throw wrongType('TopResponse.slowest', 'an array', m.slowest);
  for (const item of m.slowest) if (!isMessage(item)) throw wrongType('TopResponse.slowest[]', 'an object', item);
  for (const item of m.slowest) {
    const slot = reserveLength();
    const length = sizeActivitySlowRequest(item);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (!Array.isArray(m.watchers)) throw wrongType('TopResponse.watchers', 'an array', m.watchers);
  for (const item of m.watchers) if (!isMessage(item)) throw wrongType('TopResponse.watchers[]', 'an object', item);
  for (const item of m.watchers) {
    const slot = reserveLength();
    const length = sizeActivityWatchers(item);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.watcherCount !== 'number') throw wrongType('TopResponse.watcherCount', 'a number', m.watcherCount);
  if (m.watcherCount !== 0) {
    n += 1 + int64Size(m.watcherCount);
  }
  if (!Array.isArray(m.leases)) throw wrongType('TopResponse.leases', 'an array', m.leases);
  for (const item of m.leases) if (!isMessage(item)) throw wrongType('TopResponse.leases[]', 'an object', item);
  for (const item of m.leases) {
    const slot = reserveLength();
    const length = sizeActivityLeases(item);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.leaseCount !== 'number') throw wrongType('TopResponse.leaseCount', 'a number', m.leaseCount);
  if (m.leaseCount !== 0) {
    n += 1 + int64Size(m.leaseCount);
  }
  if (!Array.isArray(m.quotas)) throw wrongType('TopResponse.quotas', 'an array', m.quotas);
  for (const item of m.quotas) if (!isMessage(item)) throw wrongType('TopResponse.quotas[]', 'an object', item);
  for (const item of m.quotas) {
    const slot = reserveLength();
    const length = sizeActivityQuota(item);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (!Array.isArray(m.heldBack)) throw wrongType('TopResponse.heldBack', 'an array', m.heldBack);
  for (const item of m.heldBack) if (!isMessage(item)) throw wrongType('TopResponse.heldBack[]', 'an object', item);
  for (const item of m.heldBack) {
    const slot = reserveLength();
    const length = sizeActivityHeldBack(item);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (typeof m.witness !== 'string') throw wrongType('TopResponse.witness', 'a string', m.witness);
  if (m.witness.length !== 0) {
    const length = stringSize(m.witness);
    n += 2 + varintSize(length) + length;
  }
  return n;
}

export function writeTopResponse(m: TopResponse, b: Buffer, start: number): number {
  let p = start;
  if (m.header !== undefined) {
    b[p++] = 10;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeResponseHeader(m.header, b, p);
  }
  if (m.windowMs !== 0) {
    b[p++] = 16;
    p = writeInt64(b, p, m.windowMs);
  }
  if (m.sampled) {
    b[p++] = 24;
    b[p++] = m.sampled ? 1 : 0;
  }
  if (m.v2Hidden) {
    b[p++] = 32;
    b[p++] = m.v2Hidden ? 1 : 0;
  }
  for (const item of m.prefixes) {
    b[p++] = 42;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivityUsage(item, b, p);
  }
  for (const item of m.users) {
    b[p++] = 50;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivityUsage(item, b, p);
  }
  for (const item of m.clients) {
    b[p++] = 58;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivityUsage(item, b, p);
  }
  for (const item of m.methods) {
    b[p++] = 66;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivityUsage(item, b, p);
  }
  for (const item of m.slowest) {
    b[p++] = 74;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivitySlowRequest(item, b, p);
  }
  for (const item of m.watchers) {
    b[p++] = 82;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivityWatchers(item, b, p);
  }
  if (m.watcherCount !== 0) {
    b[p++] = 88;
    p = writeInt64(b, p, m.watcherCount);
  }
  for (const item of m.leases) {
    b[p++] = 98;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivityLeases(item, b, p);
  }
  if (m.leaseCount !== 0) {
    b[p++] = 104;
    p = writeInt64(b, p, m.leaseCount);
  }
  for (const item of m.quotas) {
    b[p++] = 114;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivityQuota(item, b, p);
  }
  for (const item of m.heldBack) {
    b[p++] = 122;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivityHeldBack(item, b, p);
  }
  if (m.witness.length !== 0) {
    b[p++] = 130;
    b[p++] = 1;
    p = writeString(b, p, m.witness);
  }
  return p;
}

export function readTopResponse(m: TopResponse, b: Uint8Array, start: number, end: number, depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    switch (tag) {
      case 10: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = m.header ?? emptyResponseHeader();
        readResponseHeader(item, b, p, p + l, depth + 1);
        m.header = item;
        p += l;
        break;
      }
      case 16: {
        const v = b[p] as number;
        if (v < 128) {
          m.windowMs = v;
          p++;
        } else {
          m.windowMs = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 24: {
        const v = b[p] as number;
        if (v < 128) {
          m.sampled = v !== 0;
          p++;
        } else {
          m.sampled = readBool(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 32: {
        const v = b[p] as number;
        if (v < 128) {
          m.v2Hidden = v !== 0;
          p++;
        } else {
          m.v2Hidden = readBool(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 42: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = emptyActivityUsage();
        readActivityUsage(item, b, p, p + l, depth + 1);
        m.prefixes.push(item);
        p += l;
        break;
      }
      case 50: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = emptyActivityUsage();
        readActivityUsage(item, b, p, p + l, depth + 1);
        m.users.push(item);
        p += l;
        break;
      }
      case 58: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = emptyActivityUsage();
        readActivityUsage(item, b, p, p + l, depth + 1);
        m.clients.push(item);
        p += l;
        break;
      }
      case 66: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = emptyActivityUsage();
        readActivityUsage(item, b, p, p + l, depth + 1);
        m.methods.push(item);
        p += l;
        break;
      }
      case 74: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = emptyActivitySlowRequest();
        readActivitySlowRequest(item, b, p, p + l, depth + 1);
        m.slowest.push(item);
        p += l;
        break;
      }
      case 82: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = emptyActivityWatchers();
        readActivityWatchers(item, b, p, p + l, depth + 1);
        m.watchers.push(item);
        p += l;
        break;
      }
      case 88: {
        const v = b[p] as number;
        if (v < 128) {
          m.watcherCount = v;
          p++;
        } else {
          m.watcherCount = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 98: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = emptyActivityLeases();
        readActivityLeases(item, b, p, p + l, depth + 1);
        m.leases.push(item);
        p += l;
        break;
      }
      case 104: {
        const v = b[p] as number;
        if (v < 128) {
          m.leaseCount = v;
          p++;
        } else {
          m.leaseCount = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 114: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = emptyActivityQuota();
        readActivityQuota(item, b, p, p + l, depth + 1);
        m.quotas.push(item);
        p += l;
        break;
      }
      case 122: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = emptyActivityHeldBack();
        readActivityHeldBack(item, b, p, p + l, depth + 1);
        m.heldBack.push(item);
        p += l;
        break;
      }
      case 130: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.witness = readString(b, p, l);
        p += l;
        break;
      }
      default: {
        if (tag >>> 3 !== 0 && tag >>> 3 <= 16) throw wrongWireType(tag, 'quoratepb.TopResponse');
        p = skipField(b, p, end, tag);
      }
    }
  }
  if (p !== end) throw misplacedEnd('quoratepb.TopResponse');
}

export const TopResponse: MessageType<TopResponse> = /*#__PURE__*/ new MessageType<TopResponse>('quoratepb.TopResponse', {
  empty: emptyTopResponse,
  assign: assignTopResponse,
  size: sizeTopResponse,
  write: writeTopResponse,
  read: readTopResponse,
  fields: () => [
    fieldInfo('header', 'header', 1, 'message', 0, () => ResponseHeader),
    fieldInfo('window_ms', 'windowMs', 2, 'int64'),
    fieldInfo('sampled', 'sampled', 3, 'bool'),
    fieldInfo('v2_hidden', 'v2Hidden', 4, 'bool'),
    fieldInfo('prefixes', 'prefixes', 5, 'message', 1, () => ActivityUsage),
    fieldInfo('users', 'users', 6, 'message', 1, () => ActivityUsage),
    fieldInfo('clients', 'clients', 7, 'message', 1, () => ActivityUsage),
    fieldInfo('methods', 'methods', 8, 'message', 1, () => ActivityUsage),
    fieldInfo('slowest', 'slowest', 9, 'message', 1, () => ActivitySlowRequest),
    fieldInfo('watchers', 'watchers', 10, 'message', 1, () => ActivityWatchers),
    fieldInfo('watcher_count', 'watcherCount', 11, 'int64'),
    fieldInfo('leases', 'leases', 12, 'message', 1, () => ActivityLeases),
    fieldInfo('lease_count', 'leaseCount', 13, 'int64'),
    fieldInfo('quotas', 'quotas', 14, 'message', 1, () => ActivityQuota),
    fieldInfo('held_back', 'heldBack', 15, 'message', 1, () => ActivityHeldBack),
    fieldInfo('witness', 'witness', 16, 'string'),
  ],
});

export interface ActivitySpace {
  name: Uint8Array;
  other: boolean;
  keys: number;
  revisions: number;
  liveBytes: number;
  historyBytes: number;
}

export function emptyActivitySpace(): ActivitySpace {
  return {
    name: EMPTY_BYTES,
    other: false,
    keys: 0,
    revisions: 0,
    liveBytes: 0,
    historyBytes: 0,
  };
}

function assignActivitySpace(m: ActivitySpace, init: Partial<ActivitySpace>): void {
  if (init.name !== undefined) m.name = init.name;
  if (init.other !== undefined) m.other = init.other;
  if (init.keys !== undefined) m.keys = init.keys;
  if (init.revisions !== undefined) m.revisions = init.revisions;
  if (init.liveBytes !== undefined) m.liveBytes = init.liveBytes;
  if (init.historyBytes !== undefined) m.historyBytes = init.historyBytes;
}

export function sizeActivitySpace(m: ActivitySpace): number {
  let n = 0;
  if (!isBytes(m.name)) throw wrongType('ActivitySpace.name', 'a string or Uint8Array', m.name);
  if (m.name.length !== 0) {
    const length = bytesSize(m.name);
    n += 1 + varintSize(length) + length;
  }
  if (m.other !== undefined && typeof m.other !== 'boolean') throw wrongType('ActivitySpace.other', 'a boolean', m.other);
  if (m.other) {
    n += 1 + 1;
  }
  if (typeof m.keys !== 'number') throw wrongType('ActivitySpace.keys', 'a number', m.keys);
  if (m.keys !== 0) {
    n += 1 + int64Size(m.keys);
  }
  if (typeof m.revisions !== 'number') throw wrongType('ActivitySpace.revisions', 'a number', m.revisions);
  if (m.revisions !== 0) {
    n += 1 + int64Size(m.revisions);
  }
  if (typeof m.liveBytes !== 'number') throw wrongType('ActivitySpace.liveBytes', 'a number', m.liveBytes);
  if (m.liveBytes !== 0) {
    n += 1 + int64Size(m.liveBytes);
  }
  if (typeof m.historyBytes !== 'number') throw wrongType('ActivitySpace.historyBytes', 'a number', m.historyBytes);
  if (m.historyBytes !== 0) {
    n += 1 + int64Size(m.historyBytes);
  }
  return n;
}

export function writeActivitySpace(m: ActivitySpace, b: Buffer, start: number): number {
  let p = start;
  if (m.name.length !== 0) {
    b[p++] = 10;
    p = writeBytes(b, p, m.name);
  }
  if (m.other) {
    b[p++] = 16;
    b[p++] = m.other ? 1 : 0;
  }
  if (m.keys !== 0) {
    b[p++] = 24;
    p = writeInt64(b, p, m.keys);
  }
  if (m.revisions !== 0) {
    b[p++] = 32;
    p = writeInt64(b, p, m.revisions);
  }
  if (m.liveBytes !== 0) {
    b[p++] = 40;
    p = writeInt64(b, p, m.liveBytes);
  }
  if (m.historyBytes !== 0) {
    b[p++] = 48;
    p = writeInt64(b, p, m.historyBytes);
  }
  return p;
}

export function readActivitySpace(m: ActivitySpace, b: Uint8Array, start: number, end: number, _depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    switch (tag) {
      case 10: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.name = viewBytes(b, p, l);
        p += l;
        break;
      }
      case 16: {
        const v = b[p] as number;
        if (v < 128) {
          m.other = v !== 0;
          p++;
        } else {
          m.other = readBool(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 24: {
        const v = b[p] as number;
        if (v < 128) {
          m.keys = v;
          p++;
        } else {
          m.keys = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 32: {
        const v = b[p] as number;
        if (v < 128) {
          m.revisions = v;
          p++;
        } else {
          m.revisions = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 40: {
        const v = b[p] as number;
        if (v < 128) {
          m.liveBytes = v;
          p++;
        } else {
          m.liveBytes = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      case 48: {
        const v = b[p] as number;
        if (v < 128) {
          m.historyBytes = v;
          p++;
        } else {
          m.historyBytes = readInt64Number(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      default: {
        if (tag >>> 3 !== 0 && tag >>> 3 <= 6) throw wrongWireType(tag, 'quoratepb.ActivitySpace');
        p = skipField(b, p, end, tag);
      }
    }
  }
  if (p !== end) throw misplacedEnd('quoratepb.ActivitySpace');
}

export const ActivitySpace: MessageType<ActivitySpace> = /*#__PURE__*/ new MessageType<ActivitySpace>('quoratepb.ActivitySpace', {
  empty: emptyActivitySpace,
  assign: assignActivitySpace,
  size: sizeActivitySpace,
  write: writeActivitySpace,
  read: readActivitySpace,
  fields: () => [
    fieldInfo('name', 'name', 1, 'bytes'),
    fieldInfo('other', 'other', 2, 'bool'),
    fieldInfo('keys', 'keys', 3, 'int64'),
    fieldInfo('revisions', 'revisions', 4, 'int64'),
    fieldInfo('live_bytes', 'liveBytes', 5, 'int64'),
    fieldInfo('history_bytes', 'historyBytes', 6, 'int64'),
  ],
});

export interface SpaceRequest {
  prefix: Uint8Array;
  children: boolean;
}

export function emptySpaceRequest(): SpaceRequest {
  return {
    prefix: EMPTY_BYTES,
    children: false,
  };
}

function assignSpaceRequest(m: SpaceRequest, init: Partial<SpaceRequest>): void {
  if (init.prefix !== undefined) m.prefix = init.prefix;
  if (init.children !== undefined) m.children = init.children;
}

export function sizeSpaceRequest(m: SpaceRequest): number {
  let n = 0;
  if (!isBytes(m.prefix)) throw wrongType('SpaceRequest.prefix', 'a string or Uint8Array', m.prefix);
  if (m.prefix.length !== 0) {
    const length = bytesSize(m.prefix);
    n += 1 + varintSize(length) + length;
  }
  if (m.children !== undefined && typeof m.children !== 'boolean') throw wrongType('SpaceRequest.children', 'a boolean', m.children);
  if (m.children) {
    n += 1 + 1;
  }
  return n;
}

export function writeSpaceRequest(m: SpaceRequest, b: Buffer, start: number): number {
  let p = start;
  if (m.prefix.length !== 0) {
    b[p++] = 10;
    p = writeBytes(b, p, m.prefix);
  }
  if (m.children) {
    b[p++] = 16;
    b[p++] = m.children ? 1 : 0;
  }
  return p;
}

export function readSpaceRequest(m: SpaceRequest, b: Uint8Array, start: number, end: number, _depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    switch (tag) {
      case 10: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        m.prefix = viewBytes(b, p, l);
        p += l;
        break;
      }
      case 16: {
        const v = b[p] as number;
        if (v < 128) {
          m.children = v !== 0;
          p++;
        } else {
          m.children = readBool(b, p, end);
          p = cursor.pos;
        }
        break;
      }
      default: {
        if (tag >>> 3 !== 0 && tag >>> 3 <= 2) throw wrongWireType(tag, 'quoratepb.SpaceRequest');
        p = skipField(b, p, end, tag);
      }
    }
  }
  if (p !== end) throw misplacedEnd('quoratepb.SpaceRequest');
}

export const SpaceRequest: MessageType<SpaceRequest> = /*#__PURE__*/ new MessageType<SpaceRequest>('quoratepb.SpaceRequest', {
  empty: emptySpaceRequest,
  assign: assignSpaceRequest,
  size: sizeSpaceRequest,
  write: writeSpaceRequest,
  read: readSpaceRequest,
  fields: () => [
    fieldInfo('prefix', 'prefix', 1, 'bytes'),
    fieldInfo('children', 'children', 2, 'bool'),
  ],
});

export interface SpaceResponse {
  header: ResponseHeader | undefined;
  prefixes: ActivitySpace[];
  quotas: ActivityQuota[];
}

export function emptySpaceResponse(): SpaceResponse {
  return {
    header: undefined,
    prefixes: [],
    quotas: [],
  };
}

function assignSpaceResponse(m: SpaceResponse, init: Partial<SpaceResponse>): void {
  if (init.header !== undefined) m.header = init.header;
  if (init.prefixes !== undefined) m.prefixes = init.prefixes;
  if (init.quotas !== undefined) m.quotas = init.quotas;
}

export function sizeSpaceResponse(m: SpaceResponse): number {
  let n = 0;
  if (m.header !== undefined && !isMessage(m.header)) throw wrongType('SpaceResponse.header', 'an object', m.header);
  if (m.header !== undefined) {
    const slot = reserveLength();
    const length = sizeResponseHeader(m.header);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (!Array.isArray(m.prefixes)) throw wrongType('SpaceResponse.prefixes', 'an array', m.prefixes);
  for (const item of m.prefixes) if (!isMessage(item)) throw wrongType('SpaceResponse.prefixes[]', 'an object', item);
  for (const item of m.prefixes) {
    const slot = reserveLength();
    const length = sizeActivitySpace(item);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  if (!Array.isArray(m.quotas)) throw wrongType('SpaceResponse.quotas', 'an array', m.quotas);
  for (const item of m.quotas) if (!isMessage(item)) throw wrongType('SpaceResponse.quotas[]', 'an object', item);
  for (const item of m.quotas) {
    const slot = reserveLength();
    const length = sizeActivityQuota(item);
    lengths.slots[slot] = length;
    n += 1 + varintSize(length) + length;
  }
  return n;
}

export function writeSpaceResponse(m: SpaceResponse, b: Buffer, start: number): number {
  let p = start;
  if (m.header !== undefined) {
    b[p++] = 10;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeResponseHeader(m.header, b, p);
  }
  for (const item of m.prefixes) {
    b[p++] = 18;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivitySpace(item, b, p);
  }
  for (const item of m.quotas) {
    b[p++] = 26;
    p = writeVarint(b, p, lengths.slots[lengths.next++] as number);
    p = writeActivityQuota(item, b, p);
  }
  return p;
}

export function readSpaceResponse(m: SpaceResponse, b: Uint8Array, start: number, end: number, depth: number): void {
  let p = start;
  while (p < end) {
    let tag = b[p] as number;
    if (tag < 128) p++;
    else {
      tag = readTag(b, p, end);
      p = cursor.pos;
    }
    switch (tag) {
      case 10: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = m.header ?? emptyResponseHeader();
        readResponseHeader(item, b, p, p + l, depth + 1);
        m.header = item;
        p += l;
        break;
      }
      case 18: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = emptyActivitySpace();
        readActivitySpace(item, b, p, p + l, depth + 1);
        m.prefixes.push(item);
        p += l;
        break;
      }
      case 26: {
        let l = b[p] as number;
        if (l < 128 && l < end - p) p++;
        else {
          l = readLength(b, p, end);
          p = cursor.pos;
        }
        const item = emptyActivityQuota();
        readActivityQuota(item, b, p, p + l, depth + 1);
        m.quotas.push(item);
        p += l;
        break;
      }
      default: {
        if (tag >>> 3 !== 0 && tag >>> 3 <= 3) throw wrongWireType(tag, 'quoratepb.SpaceResponse');
        p = skipField(b, p, end, tag);
      }
    }
  }
  if (p !== end) throw misplacedEnd('quoratepb.SpaceResponse');
}

export const SpaceResponse: MessageType<SpaceResponse> = /*#__PURE__*/ new MessageType<SpaceResponse>('quoratepb.SpaceResponse', {
  empty: emptySpaceResponse,
  assign: assignSpaceResponse,
  size: sizeSpaceResponse,
  write: writeSpaceResponse,
  read: readSpaceResponse,
  fields: () => [
    fieldInfo('header', 'header', 1, 'message', 0, () => ResponseHeader),
    fieldInfo('prefixes', 'prefixes', 2, 'message', 1, () => ActivitySpace),
    fieldInfo('quotas', 'quotas', 3, 'message', 1, () => ActivityQuota),
  ],
});

