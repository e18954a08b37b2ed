/**
 * JSON of messages as Go's encoding/json prints them: numbers as numbers (64-bit ones too), enums as numbers, a oneof as an
 * object in an object. The gateway uses a different format; see @quorate/proto.
 */
import {
  type AnyMessageType,
  type FieldInfo,
  isOmitted,
  jsonString,
  type MessageType,
  type MessageValue,
} from '@quorate/proto';

/** Receives the output text in pieces. */
export type Write = (piece: string) => void;

/** How the members of a oneof are named: `ResponsePut` or `response_put`. */
export type OneofNames = 'go' | 'proto';

/** The JSON of a message. */
export function goJson<T>(type: MessageType<T>, message: T): string {
  return joined((write) => writeGoJson(type, message, write));
}

/** Writes the JSON of a message, which may be longer than a string can be. */
export function writeGoJson<T>(
  type: MessageType<T>,
  message: T,
  write: Write,
  names: OneofNames = 'go',
): void {
  writeObject(type, message as MessageValue, write, names);
}

/** The members of a message's JSON object, without braces; to be embedded in another object. */
export function goJsonMembers<T>(type: MessageType<T>, message: T): string {
  return joined((write) => writeMembers(type, message as MessageValue, write, 'go'));
}

function joined(produce: (write: Write) => void): string {
  let text = '';
  produce((piece) => {
    text += piece;
  });
  return text;
}

/** Bytes as a quoted base64 string. */
export function goJsonBytes(bytes: Uint8Array): string {
  return `"${Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('base64')}"`;
}

function writeObject(type: AnyMessageType, message: MessageValue, write: Write, names: OneofNames): void {
  write('{');
  writeMembers(type, message, write, names);
  write('}');
}

function writeMembers(type: AnyMessageType, message: MessageValue, write: Write, names: OneofNames): void {
  let separator = '';
  for (const field of type.fields) {
    const value = message[field.property];
    if (isOmitted(field, value)) continue;
    write(separator);
    separator = ',';
    if (field.oneof !== undefined) {
      write(`"${goName(field.oneof)}":{"${names === 'go' ? goName(field.name) : field.name}":`);
      writeValue(field, value, write, names);
      write('}');
    } else if (field.repeated) {
      write(`"${field.name}":`);
      writeList(value as unknown[], (item) => writeValue(field, item, write, names), write);
    } else {
      write(`"${field.name}":`);
      writeValue(field, value, write, names);
    }
  }
}

/** Writes an array; `writeItem` writes an element. */
export function writeList<T>(items: readonly T[], writeItem: (item: T) => void, write: Write): void {
  write('[');
  items.forEach((item, i) => {
    if (i > 0) write(',');
    writeItem(item);
  });
  write(']');
}

function writeValue(field: FieldInfo, value: unknown, write: Write, names: OneofNames): void {
  switch (field.kind) {
    case 'message':
      writeObject((field.message as () => AnyMessageType)(), value as MessageValue, write, names);
      return;
    case 'bytes':
      write(goJsonBytes(value as Uint8Array));
      return;
    case 'string':
      write(jsonString(value as string));
      return;
    default:
      write(String(value));
  }
}

/** request_put → RequestPut. */
function goName(name: string): string {
  return name.replace(/(?:^|_)([a-z])/g, (_, letter: string) => letter.toUpperCase());
}
