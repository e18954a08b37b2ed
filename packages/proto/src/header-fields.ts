import { ResponseHeader } from './gen/etcdserverpb-header.ts';
import type { FieldInfo } from './runtime/message-type.ts';

/** The fields of a response header that can differ between two clusters that have served the same requests. */
export function clusterSpecificHeaderFields(): readonly FieldInfo[] {
  return ResponseHeader.fields.filter(({ name }) => name !== 'revision');
}
