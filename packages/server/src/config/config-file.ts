// Reads settings from the config file. As in Go etcd, keys match in any case and unknown keys are skipped.

import { existsSync } from 'node:fs';
import { withoutValue } from '@quorate/base';
import { FILE_KEYS, type KeyGroup, TLS_KEYS } from './file-keys.ts';
import type { FlagSpec } from './flag-spec.ts';
import { flagByName } from './flag-table.ts';
import { shownValue } from './flag-values.ts';
import { parseGoInt } from './go-values.ts';
import { nearestName, suggestion } from './nearest-name.ts';
import { Settings, SettingsError } from './settings.ts';
import { DEFAULT_INITIAL_CLUSTER } from './url-settings.ts';
import { parseYaml, Unquoted } from './yaml-file.ts';

type Mapping = Readonly<Record<string, unknown>>;

const YAML_TRUE = /^(y|yes|on|true)$/i;
const YAML_FALSE = /^(n|no|off|false)$/i;

/** Lists of common names and of file paths. */
const ITEMS_WITH_COMMAS = /-allowed-cn$|^log-outputs$/;

/** The settings that decide where data is stored, each with the suffix that turns its value into the directory name. */
const DIRECTORY_SUFFIXES: ReadonlyMap<string, string> = new Map([
  ['name', '.etcd'],
  ['data-dir', ''],
  ['wal-dir', ''],
]);

/** @throws SettingsError naming the line or the key */
export function readConfigFile(path: string, text: string): Settings {
  let document: ReturnType<typeof parseYaml>;
  try {
    document = parseYaml(text);
  } catch (error) {
    throw new SettingsError(`error parsing config file ${path}: ${(error as Error).message}`);
  }
  const reader = new FileReader(path);
  const { warnings } = reader.settings;
  reader.readGroup(document.value, FILE_KEYS, []);
  if (document.hasMoreDocuments) warnings.push(`ignored the settings after "---" in config file ${path}`);
  if (reader.settings.names().length === 0)
    warnings.push(`config file ${path} contains no settings; using the defaults`);
  return reader.settings;
}

function isMapping(value: unknown): value is Mapping {
  return typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}

/** A scalar as it was written; undefined for a collection. */
function sourceOf(value: unknown): string | undefined {
  if (value instanceof Unquoted) return value.source;
  if (value === null) return '';
  return typeof value === 'string' ? value : undefined;
}

class FileReader {
  readonly settings = new Settings();
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  readGroup(mapping: unknown, group: KeyGroup, parents: readonly string[]): void {
    if (mapping === null || mapping === undefined) return;
    if (!isMapping(mapping)) {
      const subject = parents.length === 0 ? 'the file' : `"${parents.join('.')}"`;
      throw new SettingsError(
        `error parsing config file ${this.#path}: ${subject} must be a mapping of "key: value" lines`,
      );
    }
    for (const [key, value] of Object.entries(mapping)) {
      const name = key.toLowerCase();
      const target = Object.hasOwn(group, name) ? group[name] : undefined;
      const where = `${JSON.stringify([...parents, withoutValue(key)].join('.'))} in config file ${this.#path}`;
      if (target === undefined) {
        const nearest = nearestName(name, Object.keys(group));
        const message = `unknown setting ${where}${suggestion(nearest)}`;
        if (parents[0]?.endsWith('-transport-security') && weakensTls(nearest, value, mapping))
          throw new SettingsError(message);
        this.settings.warnings.push(`ignored ${message}`);
      } else if (typeof target === 'object') this.readGroup(value, target, [...parents, name]);
      else if (target !== '') {
        this.#readValue(flagByName.get(target) as FlagSpec, value, where);
        // Warn about a TLS key at the top level: it may have lost its indentation, and may have been meant for the peer
        // listeners.
        if (parents.length === 0 && TLS_KEYS.includes(name) && sourceOf(value)) {
          this.settings.warnings.push(
            `${where} applies to the client listeners; Go etcd reads it only inside client-transport-security or peer-transport-security`,
          );
        }
      }
    }
  }

  #readValue(spec: FlagSpec, value: unknown, where: string): void {
    if (value === null || (value === '' && spec.kind.type !== 'string')) return;
    // Treat the default value as unset, as Go etcd does in a config file, so that it does not conflict with discovery.
    if (spec.name === 'initial-cluster' && value === DEFAULT_INITIAL_CLUSTER) return;
    const items = (Array.isArray(value) ? value : [value]).map(sourceOf);
    if (!items.every((item) => item !== undefined)) {
      throw new SettingsError(
        `invalid value for ${where}: expected plain values, not a nested mapping or list`,
      );
    }
    const source = items.join(',');
    if (source.includes('\ufffd'))
      throw new SettingsError(`invalid characters in the value of ${where}: save the file as UTF-8`);
    const text = this.#flagText(
      spec,
      source,
      value instanceof Unquoted ? String(value.value) : source,
      where,
    );
    try {
      this.settings.set(
        spec,
        text,
        Array.isArray(value) && ITEMS_WITH_COMMAS.test(spec.name) ? items : undefined,
      );
    } catch (error) {
      throw new SettingsError(
        `invalid value ${shownValue(spec, source)} for ${where}: ${(error as Error).message}`,
      );
    }
  }

  /** The value in the command line's syntax. @param parsed how YAML 1.2 reads `source` */
  #flagText({ name, kind }: FlagSpec, source: string, parsed: string, where: string): string {
    const { warnings } = this.settings;
    if (kind.type === 'bool') {
      return YAML_TRUE.test(source) || YAML_FALSE.test(source) ? String(YAML_TRUE.test(source)) : source;
    }
    if (kind.type === 'int' || kind.type === 'duration') {
      const number = parseGoInt(source) ?? parseGoInt(parsed);
      if (number === undefined) return source;
      if (/^0\d+$/.test(source) && number !== Number(source))
        warnings.push(`${where} has a leading zero, so it is read as octal: ${number}`);
      // Go decodes a duration without a unit as nanoseconds.
      return kind.type === 'int' ? String(number) : `${number}ns`;
    }
    if (name === 'auto-compaction-retention') return parsed;
    // A tool that rewrites the file as YAML 1.1 turns `off` into `false`.
    if (name === 'proxy' && YAML_FALSE.test(source)) return 'off';
    // Release 0.1.0 read `name: 01` as 1 and named its directory accordingly. If such a directory exists, keep that reading.
    const suffix = DIRECTORY_SUFFIXES.get(name);
    if (parsed === source || suffix === undefined || !existsSync(parsed + suffix)) return source;
    warnings.push(
      `${where} is read as "${parsed}" because ${parsed}${suffix} exists; quote the value that you mean`,
    );
    return parsed;
  }
}

/** Whether ignoring a misspelt key of a TLS group could admit a client that the key was meant to exclude. */
function weakensTls(nearest: string | undefined, value: unknown, group: Mapping): boolean {
  const source = sourceOf(value);
  if (nearest === undefined || source === '' || YAML_FALSE.test(source ?? '')) return false;
  // Tolerate a misspelt `client-cert-auth` if a CA file is set, which implies it. etcd 3.3's sample file has
  // `peer-client-cert-auth` here.
  return !(nearest === 'client-cert-auth' && (group['trusted-ca-file'] || group['ca-file']));
}
