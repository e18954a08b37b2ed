// A response header may gain fields, as etcd's does. The comparison with a release leaves out those that the release lacks.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type FieldInfo, ResponseHeader } from '@quorate/proto';

export function headerFieldsAddedSince(release: string): FieldInfo[] {
  const declared = readFileSync(join(release, 'dist/types/proto/gen/etcdserverpb-header.d.ts'), 'utf8');
  return ResponseHeader.fields.filter(({ property }) => !new RegExp(`\\b${property}\\??:`).test(declared));
}

/** Removes the fields from the output of `etcdctl -w json` and `-w fields`. */
export function withoutFields(output: string, fields: readonly FieldInfo[]): string {
  return fields.reduce(
    (text, { name, property }) =>
      text.replace(new RegExp(`,"${name}":\\d+|^"${property}" : \\d+\\n`, 'gim'), ''),
    output,
  );
}
