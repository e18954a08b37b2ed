// All operations of all clients, in the order of their requests and responses.
import type { RegisterOperation, RegisterResult } from './checkers/linearizability.ts';
import type { OperationKind } from './settings.ts';

export type Outcome = 'pending' | 'ok' | 'refused' | 'unknown';

/** One operation. */
export interface Operation {
  readonly number: number;
  readonly kind: OperationKind | 'probe' | 'drawn';
  readonly text: string;
  readonly node: string;
  readonly invokedMs: number;
  /** Positions in the order of all invocations and responses. */
  readonly invoked: number;
  completed: number;
  completedMs: number;
  outcome: Outcome;
  answer: string;
  /** The newest revision that any member had applied when the request was sent. */
  readonly floor: number;
  /** The revision of the response, or 0. */
  revision: number;
  /** Values it writes; each is written once or never. */
  values: readonly string[];
  /** For a drawn request, which has no `values`: the size of each value that it may put. */
  putBytes?: readonly number[];
  /** The operation's effect on individual keys. */
  registers: {
    readonly key: string;
    readonly kind: RegisterOperation['kind'];
    readonly value?: string;
    readonly expected?: string;
    result?: RegisterResult;
  }[];
}

/** The values that an operation writes, whether it lists them in `values` or in `registers`. */
export function writtenValues({ values, registers }: Operation): readonly string[] {
  const written = new Set(values);
  for (const { value } of registers) if (value !== undefined) written.add(value);
  return [...written];
}

export class History {
  readonly operations: Operation[] = [];
  /** Deletions of all v3 keys, which only the operator requests. */
  readonly #clearances: { readonly invoked: number; completed: number }[] = [];
  #order = 0;

  nextOrder(): number {
    return ++this.#order;
  }

  /**
   * All v3 keys are about to be deleted. Returns a function to call on completion; without that call, the deletion may take
   * effect at any time.
   */
  clearing(): () => void {
    const clearance = { invoked: this.nextOrder(), completed: Number.POSITIVE_INFINITY };
    this.#clearances.push(clearance);
    return () => {
      clearance.completed = this.nextOrder();
    };
  }

  /** Operations on single keys, by key; refused operations are left out. */
  registers(): Map<string, RegisterOperation[]> {
    const keys = new Map<string, RegisterOperation[]>();
    for (const operation of this.operations) {
      if (operation.outcome === 'refused') continue;
      const isKnown = operation.outcome === 'ok';
      for (const { key, kind, value, expected, result } of operation.registers) {
        const record: RegisterOperation = {
          kind,
          value,
          expected,
          invoked: operation.invoked,
          completed: isKnown ? operation.completed : Number.POSITIVE_INFINITY,
          result: isKnown ? result : undefined,
          text: `#${operation.number} ${operation.text} on ${operation.node}: ${operation.answer}`,
        };
        const list = keys.get(key);
        if (list === undefined) keys.set(key, [record]);
        else list.push(record);
      }
    }
    const removal = { kind: 'remove', value: undefined, expected: undefined, result: undefined } as const;
    for (const [key, list] of keys) {
      // v2 keys are paths.
      if (key.startsWith('/')) continue;
      for (const clearance of this.#clearances)
        list.push({ ...removal, ...clearance, text: 'removal of all keys by the operator' });
    }
    return keys;
  }
}
