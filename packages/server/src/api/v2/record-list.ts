// Sends the list of users or of roles. Each user repeats the permissions of its roles, so the list can be far larger than the tree.
import type { V2Response } from '../dispatch/v2-call.ts';
import { transferPieceBytes } from './limits.ts';
import { sendJson } from './respond.ts';

export interface RecordList {
  readonly field: 'users' | 'roles';
  readonly names: readonly string[];
  /** Undefined if the record has been deleted since the list began. */
  readonly find: (name: string) => object | undefined;
}

/** A long list is written one piece a turn, at the client's pace. */
export function sendRecordList(
  response: V2Response,
  list: RecordList,
  clusterId: string,
  defer: (run: () => void) => void,
): void {
  const pieces = piecesOf(list);
  const first = pieces.next();
  if (first.done === true) return void sendJson(response, 200, first.value, clusterId);
  let isBlocked = false;
  const write = ({ done, value }: IteratorResult<string, string>): void => {
    if (response.destroyed) return;
    if (done === true) response.end(value);
    else if (response.write(value)) later();
    else isBlocked = true;
  };
  const later = (): void => {
    isBlocked = false;
    defer(() => write(pieces.next()));
  };
  response.on('drain', () => isBlocked && later());
  response.writeHead(200, { 'Content-Type': 'application/json', 'X-Etcd-Cluster-Id': clusterId });
  write(first);
}

/** Yields the JSON text in pieces. The last piece is the generator's return value. */
function* piecesOf({ field, names, find }: RecordList): Generator<string, string> {
  let text = `{"${field}":`;
  let isEmpty = true;
  for (const name of names) {
    const record = find(name);
    if (record === undefined) continue;
    text += (isEmpty ? '[' : ',') + JSON.stringify(record);
    isEmpty = false;
    if (text.length < transferPieceBytes) continue;
    yield text;
    text = '';
  }
  return `${text}${isEmpty ? 'null' : ']'}}\n`;
}
