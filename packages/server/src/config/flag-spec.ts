// The shape of one row of the flag table, from which the parser, the help, the environment, the config file
// and the documentation are made.

/** How a value is written and checked. */
export type FlagKind =
  | { readonly type: 'string' }
  | { readonly type: 'bool' }
  | { readonly type: 'int'; readonly min?: number; readonly max?: number }
  | { readonly type: 'duration' }
  | { readonly type: 'urls' }
  | { readonly type: 'list' }
  | { readonly type: 'choice'; readonly choices: readonly string[] };

/**
 * `noop`: accepted with a warning; its help text says why it has no effect. `planned`: only the default is accepted,
 * because ignoring another value would be unsafe. `ignored`: obsolete in etcd too.
 */
export type FlagStatus = 'works' | 'noop' | 'planned' | 'ignored';

/** One flag. The type parameters carry the row's field name and value type to `flag-fields.ts`. */
export interface FlagSpec<Field extends string = string, Value = unknown> {
  readonly name: string;
  readonly section: string;
  readonly kind: FlagKind;
  /** The default as text; what `--help` prints. */
  readonly fallback: string;
  readonly help: string;
  readonly status: FlagStatus;
  /** Other spellings, mostly the `experimental-` ones of earlier etcd releases. */
  readonly aliases: readonly string[];
  /** The value never appears in a log, an error message or an HTTP response. */
  readonly secret: boolean;
  /** The field of `ServerConfig` that receives the value. Flags that are checked together with others have none. */
  readonly field?: Field;
  /** 0, or a negative integer, selects the default. */
  readonly zeroIsDefault?: boolean;
  /** Never set at run time; it only carries the type. */
  readonly valueType?: Value;
}

type Options<F extends string = never> = Partial<
  Pick<FlagSpec<F>, 'status' | 'aliases' | 'secret' | 'field' | 'zeroIsDefault'>
>;
type Bounds = { readonly min?: number; readonly max?: number };

export const noop: Options = { status: 'noop' };
export const planned: Options = { status: 'planned' };
export const secret: Options = { secret: true };

/** Builds the rows of one section. */
export function section(title: string) {
  const add = <F extends string, Value>(
    name: string,
    kind: FlagKind,
    fallback: string,
    help: string,
    options: Options<F>,
  ): FlagSpec<F, Value> => ({
    name,
    section: title,
    kind,
    fallback,
    help,
    status: 'works',
    aliases: [],
    secret: false,
    ...options,
  });
  return {
    text: <F extends string = never>(
      name: string,
      fallback: string,
      help: string,
      options: Options<F> = {},
    ) => add<F, string>(name, { type: 'string' }, fallback, help, options),
    bool: <F extends string = never>(
      name: string,
      fallback: boolean,
      help: string,
      options: Options<F> = {},
    ) => add<F, boolean>(name, { type: 'bool' }, String(fallback), help, options),
    int: <F extends string = never>(
      name: string,
      fallback: number,
      help: string,
      { min, max, ...options }: Options<F> & Bounds = {},
    ) => {
      const kind: FlagKind = {
        type: 'int',
        ...(min === undefined ? {} : { min }),
        ...(max === undefined ? {} : { max }),
      };
      return add<F, number>(name, kind, String(fallback), help, options);
    },
    duration: <F extends string = never>(
      name: string,
      fallback: string,
      help: string,
      options: Options<F> = {},
    ) => add<F, number>(name, { type: 'duration' }, fallback, help, options),
    urls: <F extends string = never>(
      name: string,
      fallback: string,
      help: string,
      options: Options<F> = {},
    ) => add<F, readonly string[]>(name, { type: 'urls' }, fallback, help, options),
    list: <F extends string = never>(
      name: string,
      fallback: string,
      help: string,
      options: Options<F> = {},
    ) => add<F, readonly string[]>(name, { type: 'list' }, fallback, help, options),
    choice: <F extends string = never>(
      name: string,
      choices: readonly string[],
      fallback: string,
      help: string,
      options: Options<F> = {},
    ) => add<F, string>(name, { type: 'choice', choices }, fallback, help, options),
  };
}
