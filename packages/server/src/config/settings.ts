// Raw settings: the text of every flag, gathered from the command line, ETCD_* variables or a config file,
// each value checked against its row of the flag table.
import { HIDDEN, withoutUserInfo, withoutValue } from '@quorate/base';
import type { FlagSpec } from './flag-spec.ts';
import { flagByName, flagTable } from './flag-table.ts';
import { checkedValue, expectedChoices, selectsDefault, shownValue, splitList } from './flag-values.ts';
import { parseGoBool, parseGoDuration, parseGoInt } from './go-values.ts';
import { nearestName, suggestion } from './nearest-name.ts';

/** A mistake in the settings. `exitCode` is etcd's: 2 for a malformed command line, 1 for anything else. */
export class SettingsError extends Error {
  override readonly name = 'SettingsError';
  readonly exitCode: number;
  constructor(message: string, exitCode = 1) {
    super(message);
    this.exitCode = exitCode;
  }
}

/** The text of each setting, by canonical flag name, and which of them somebody set. */
export class Settings {
  readonly #values = new Map<string, string>();
  readonly #lists = new Map<string, readonly string[] | undefined>();
  readonly warnings: string[] = [];

  /** The settings that the user gave. */
  names(): string[] {
    return [...this.#values.keys()];
  }

  /** Whether the setting was given by the user. */
  isSet(name: string): boolean {
    return this.#values.has(name);
  }

  /** Whether the setting was given, is not empty and differs from its default. */
  isChanged(name: string): boolean {
    const value = this.#values.get(name) ?? '';
    return value !== '' && value !== (flagByName.get(name) as FlagSpec).fallback;
  }

  text(name: string): string {
    return this.#values.get(name) ?? this.#spec(name).fallback;
  }

  bool(name: string): boolean {
    return parseGoBool(this.text(name)) as boolean;
  }

  int(name: string): number {
    return parseGoInt(this.text(name)) as number;
  }

  /** A duration in milliseconds. */
  durationMs(name: string): number {
    return parseGoDuration(this.text(name)) as number;
  }

  list(name: string): string[] {
    return this.#lists.get(name)?.slice() ?? splitList(this.text(name));
  }

  /**
   * @param items the value as a list, if splitting it at commas would be wrong
   * @throws Error with the reason only; the caller adds where the value came from
   */
  set(spec: FlagSpec, value: string, items?: readonly string[]): void {
    if (spec.status === 'ignored') {
      this.warnings.push(`ignored flag "${spec.name}"`);
      return;
    }
    if (selectsDefault(spec, value)) {
      this.warnings.push(
        `unknown value ${shownValue(spec, value)} for --${spec.name} (${expectedChoices(spec)}); using "${spec.fallback}"`,
      );
      this.#values.set(spec.name, spec.fallback);
      return;
    }
    // Repeated --prefix-quota flags accumulate. If only the last counted, the other flags' prefixes would silently have no limit.
    const isRepeated = spec.name === 'prefix-quota' && this.isChanged(spec.name);
    const text = isRepeated ? [...this.list(spec.name), ...splitList(value)].join(',') : value;
    this.#values.set(spec.name, checkedValue(spec, text));
    this.#lists.set(spec.name, items);
  }

  #spec(name: string): FlagSpec {
    const spec = flagByName.get(name);
    if (spec === undefined) throw new TypeError(`no flag is named ${name}`);
    return spec;
  }
}

/** Reads a command line in the manner of Go's flag package: `-x v`, `--x v`, `--x=v`, `--bool`, `--bool=false`. */
export function readArguments(settings: Settings, args: readonly string[]): void {
  for (let at = 0; at < args.length; at++) {
    const word = args[at] as string;
    if (word === '--' || !word.startsWith('-') || word === '-') {
      const rest = word === '--' ? args[at + 1] : word;
      if (rest === undefined) return;
      // Do not quote a stray argument that follows a secret flag: it may be the rest of an unquoted password.
      const followsSecret = args
        .slice(0, at)
        .some((earlier) => flagByName.get(earlier.replace(/^--?|=.*/gs, ''))?.secret);
      throw new SettingsError(
        `${followsSecret ? `argument ${at + 1}` : `'${withoutValue(rest)}'`} is not a valid flag`,
      );
    }
    const body = word.replace(/^--?/, '');
    const equals = body.indexOf('=');
    const name = equals < 0 ? body : body.slice(0, equals);
    if (name === '' || name.startsWith('-'))
      throw new SettingsError(`bad flag syntax: ${withoutValue(word)}`, 2);
    const spec = flagByName.get(name);
    if (spec === undefined) {
      // Show only the name: the argument may also contain the value, as happens in a container's argument list.
      const shown = withoutValue(name);
      throw new SettingsError(
        `flag provided but not defined: -${shown}${suggestion(nearestName(shown, flagByName.keys()))}`,
        2,
      );
    }
    const isBool = spec.kind.type === 'bool';
    let value = equals < 0 ? (isBool ? 'true' : args[++at]) : body.slice(equals + 1);
    if (value === undefined) throw new SettingsError(`flag needs an argument: -${name}`, 2);
    if (name === 'debug' && value === '') value = 'true';
    try {
      settings.set(spec, value);
    } catch (error) {
      const what = isBool
        ? `invalid boolean value ${shownValue(spec, value)} for`
        : `invalid value ${shownValue(spec, value)} for flag`;
      throw new SettingsError(`${what} -${name}: ${(error as Error).message}`, 2);
    }
  }
}

/**
 * Redacts a command line for public display. Only flags of the table and their non-secret values remain, because a member may be
 * embedded in a program that has secrets of its own. The prefixes of quotas are parts of keys, so they are hidden too.
 */
export function publicArguments(args: readonly string[]): string[] {
  let awaitingValue: FlagSpec | undefined;
  const shown = (spec: FlagSpec, value: string): string =>
    spec.secret || spec.name === 'prefix-quota' ? HIDDEN : withoutUserInfo(value);
  return args.map((word) => {
    const owner = awaitingValue;
    awaitingValue = undefined;
    if (owner !== undefined) return shown(owner, word);
    const [, flag, name = '', value] = /^(--?([^=]+))(?:=(.*))?$/s.exec(word) ?? [];
    const spec = flagByName.get(name);
    if (spec === undefined) return HIDDEN;
    if (value !== undefined) return `${flag}=${shown(spec, value)}`;
    if (spec.kind.type !== 'bool') awaitingValue = spec;
    return word;
  });
}

/** Variables named ETCD_… that are not settings of the server. */
const OTHER_VARIABLES = new Set(['ETCD_CONFIG_FILE', 'ETCD_VERSION', 'ETCD_VERIFY', 'ETCD_UNSUPPORTED_ARCH']);

/** The variable that stands for a flag. */
export function variableOf(flagName: string): string {
  return `ETCD_${flagName.toUpperCase().replaceAll('-', '_')}`;
}

const flagByVariable = new Map([...flagByName].map(([name, spec]) => [variableOf(name), spec] as const));

/** The variables in `env` that stand for a flag. */
export function settingVariables(env: Readonly<Record<string, string | undefined>>): string[] {
  return Object.keys(env).filter((variable) => flagByVariable.has(variable) && env[variable]);
}

/** Adds the settings found in ETCD_* variables; a flag set both ways is a mistake, as in etcd. */
export function readEnvironment(settings: Settings, env: Readonly<Record<string, string | undefined>>): void {
  for (const [variable, value] of Object.entries(env)) {
    if (!variable.startsWith('ETCD_') || value === undefined || value === '') continue;
    if (OTHER_VARIABLES.has(variable)) continue;
    const spec = flagByVariable.get(variable);
    if (spec === undefined) {
      // Never log the value, because container images keep passwords in variables such as ETCD_ROOT_PASSWORD.
      settings.warnings.push(
        `unrecognized environment variable ${variable}${suggestion(nearestName(variable, flagByVariable.keys()))}`,
      );
      continue;
    }
    if (value.endsWith('\r')) {
      settings.warnings.push(
        `${variable} ends in a carriage return; save the environment file with Unix line ends`,
      );
    }
    if (settings.isSet(spec.name)) {
      throw new SettingsError(
        `conflicting environment variable ${JSON.stringify(variable)} is shadowed by corresponding command-line flag (either unset environment variable or disable flag)`,
      );
    }
    try {
      settings.set(spec, value);
    } catch (error) {
      throw new SettingsError(
        `invalid value ${shownValue(spec, value)} for ${variable}: ${(error as Error).message}`,
      );
    }
  }
}

/** Refuses flags that this release does not support yet, and that would be unsafe to ignore. */
export function refusePlanned(settings: Settings): void {
  for (const spec of flagTable) {
    if (spec.status === 'planned' && settings.isChanged(spec.name)) {
      throw new SettingsError(`--${spec.name} is not supported by this release`);
    }
  }
}
