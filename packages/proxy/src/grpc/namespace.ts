// `--namespace`: adds a prefix to the keys of requests and removes it from responses. Keys are found through the message
// descriptors, which covers nested transactions, locks and elections alike.
import { prefixEnd } from '@quorate/client';
import {
  type AnyMessageType,
  Compare,
  DeleteRangeRequest,
  type MessageValue,
  PutRequest,
  RangeRequest,
} from '@quorate/proto';

const KEY_FIELDS: ReadonlySet<string> = new Set(['key', 'name']);
/** The messages that members reject if the key is empty. Their empty key gets no prefix, which would hide that error. */
const KEY_REQUIRED = new Set<AnyMessageType>([RangeRequest, PutRequest, DeleteRangeRequest, Compare]);

type Rewrite = (message: MessageValue, property: string, type: AnyMessageType) => void;

export class Namespace {
  readonly #prefix: Buffer;

  /** @param prefix empty to pass messages through undecoded */
  constructor(prefix: string) {
    this.#prefix = Buffer.from(prefix);
  }

  /** @throws DecodeError */
  request(type: AnyMessageType, bytes: Uint8Array): Uint8Array {
    return this.#translate(type, bytes, this.#add);
  }

  /** @throws DecodeError */
  response(type: AnyMessageType, bytes: Uint8Array): Uint8Array {
    return this.#translate(type, bytes, this.#remove);
  }

  fullKey(key: Uint8Array): Uint8Array {
    return this.#prefix.length === 0 ? key : Buffer.concat([this.#prefix, key]);
  }

  #translate(type: AnyMessageType, bytes: Uint8Array, rewrite: Rewrite): Uint8Array {
    if (this.#prefix.length === 0) return bytes;
    const message = type.decode(bytes) as MessageValue;
    visit(type, message, rewrite);
    return type.encode(message as never);
  }

  readonly #add: Rewrite = (message, property, type) => {
    if (!KEY_FIELDS.has(property)) return;
    const key = message[property] as Uint8Array;
    const end = message['rangeEnd'] as Uint8Array | undefined;
    if (end !== undefined && end.length > 0) {
      const unbounded = end.length === 1 && end[0] === 0;
      message['rangeEnd'] = unbounded ? prefixEnd(this.#prefix) : Buffer.concat([this.#prefix, end]);
    } else if (key.length === 0 && KEY_REQUIRED.has(type)) return;
    message[property] = Buffer.concat([this.#prefix, key]);
  };

  readonly #remove: Rewrite = (message, property) => {
    const { length } = this.#prefix;
    if (KEY_FIELDS.has(property)) message[property] = (message[property] as Uint8Array).subarray(length);
    else if (property === 'keys') {
      // A lease may also hold keys of other namespaces.
      message[property] = (message[property] as Uint8Array[])
        .filter((key) => this.#prefix.equals(key.subarray(0, length)))
        .map((key) => key.subarray(length));
    }
  };
}

/** Calls `rewrite` for every bytes field of a message and of the messages inside it. */
function visit(type: AnyMessageType, message: MessageValue, rewrite: Rewrite): void {
  for (const field of type.fields) {
    const value = message[field.property];
    if (value === undefined) continue;
    if (field.kind === 'bytes') rewrite(message, field.property, type);
    else if (field.message !== undefined) {
      for (const child of (field.repeated ? value : [value]) as MessageValue[])
        visit(field.message(), child, rewrite);
    }
  }
}
