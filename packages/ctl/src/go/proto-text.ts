/** Messages in protobuf's one-line text format. */
import { type AnyMessageType, type FieldInfo, isOmitted, type MessageValue } from '@quorate/proto';
import { quote } from './quote.ts';

export const REDACTED = '<value removed>';
const SECRET_FIELDS: ReadonlySet<string> = new Set(['password', 'hashedPassword', 'simpleToken']);

/** Formats a message, without its passwords and tokens. */
export function protoText(type: AnyMessageType, message: unknown): string {
  return type.fields
    .flatMap((field) => {
      const value = (message as MessageValue)[field.property];
      if (isOmitted(field, value)) return [];
      return (field.repeated ? (value as unknown[]) : [value]).map(
        (item) => `${field.name}:${valueText(field, item)}`,
      );
    })
    .join(' ');
}

function valueText(field: FieldInfo, value: unknown): string {
  if (SECRET_FIELDS.has(field.property)) return quote(REDACTED);
  if (typeof value === 'string' || value instanceof Uint8Array) return quote(value);
  if (field.message === undefined) return field.enum?.names[value as number] ?? String(value);
  const inner = protoText(field.message(), value);
  return inner === '' ? '<>' : `<${inner} >`;
}
