// The settings that the members of a cluster have in common. A member publishes its own, and `etcdctl doctor` compares a
// learner's with the command lines of the Go members.
import { HIDDEN } from '@quorate/base';
import { gatesWithEffect } from './feature-gates.ts';
import type { FlagSpec } from './flag-spec.ts';
import { flagByName, flagTable } from './flag-table.ts';
import { parseGoDuration } from './go-values.ts';
import { Settings } from './settings.ts';

const SHARED_SECTIONS = ['Member', 'Clustering', 'Security', 'Auth', 'Profiling and Monitoring', 'Tuning'];
/** Flags that are not compared: a member's identity and files, and the quota, which `doctor` takes from the metrics. */
const NOT_SHARED =
  /^(name|(data|wal)-dir|(listen|advertise)-(client|peer)-urls|initial-(advertise|cluster).*|(peer-)?(client-)?key-file|peer-client-cert-file|distributed-tracing-instance-id|quota-backend-bytes)$/;

/** Flags for which 0 selects the default. Their rows lack `zeroIsDefault`, because other files read their values. */
const ZERO_IS_DEFAULT = [
  'auth-token-ttl',
  'bcrypt-cost',

  'watch-progress-notify-interval',
];

const isShared = ({ name, section, status }: FlagSpec): boolean =>
  status === 'works' && SHARED_SECTIONS.includes(section) && !NOT_SHARED.test(name);

/**
 * Whether a flag's value may be published. The other flags can hold a path, a URL or a secret, so only the fact that they are set
 * is published and compared.
 */
const isPublic = ({ name, kind }: FlagSpec): boolean =>
  ['bool', 'int', 'duration', 'choice'].includes(kind.type) ||
  ['auto-compaction-retention', 'feature-gates'].includes(name);

/** One spelling for each value. */
function canonicalValue(settings: Settings, spec: FlagSpec): string {
  const { name, kind, fallback, zeroIsDefault = ZERO_IS_DEFAULT.includes(name) } = spec;
  if (!isPublic(spec)) return settings.isChanged(name) ? HIDDEN : '';
  if (name === 'feature-gates') return gatesWithEffect(settings).join();
  const text = settings.text(name);
  if (name === 'auto-compaction-retention') {
    const isCount = settings.text('auto-compaction-mode') === 'revision';
    return isCount ? text : `${parseGoDuration(/^\d*$/.test(text) ? `0${text}h` : text)}ms`;
  }
  if (kind.type === 'int')
    return zeroIsDefault && settings.int(name) <= 0 ? fallback : `${settings.int(name)}`;
  if (kind.type !== 'duration') return text;
  return `${parseGoDuration(zeroIsDefault && settings.durationMs(name) === 0 ? fallback : text)}ms`;
}

/** The effective value of each shared flag, in a form that anybody may see. */
export function sharedFlags(settings: Settings): Record<string, string> {
  return Object.fromEntries(
    flagTable.filter(isShared).map((spec) => [spec.name, canonicalValue(settings, spec)]),
  );
}

/**
 * Parses another member's command line. It skips what it does not understand, because the program may be a newer etcd, or one
 * that embeds etcd.
 */
function readCommandLine(words: readonly string[]): Settings {
  const settings = new Settings();
  // With a config file, etcd ignores its flags.
  if (words.some((word) => /^--?config-file(=|$)/.test(word))) return settings;
  for (const [at, word] of words.entries()) {
    const [, name = '', attached] = /^--?([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    const spec = flagByName.get(name);
    if (spec === undefined || !isShared(spec)) continue;
    try {
      settings.set(spec, attached ?? (spec.kind.type === 'bool' ? 'true' : (words[at + 1] ?? '')));
      canonicalValue(settings, spec);
    } catch {
      settings.set(spec, spec.fallback);
    }
  }
  return settings;
}

/**
 * The flags of other members that a member lacks or sets differently, with their values if those are public. Where the
 * others differ from each other, any of their values will do.
 * @param own the member's `sharedFlags`
 */
export function lackingFlags(
  commandLines: readonly (readonly string[])[],
  own: Readonly<Record<string, string>>,
): { readonly flag: string; readonly value?: string }[] {
  const others = commandLines.map(readCommandLine);
  return [...new Set(others.flatMap((settings) => settings.names()))].flatMap((flag) => {
    const spec = flagByName.get(flag) as FlagSpec;
    const setters = others.filter(
      (settings) => settings.isSet(flag) && canonicalValue(settings, spec) !== '',
    );
    // Compare item by item, because this member may enable more feature gates than the others.
    const items = String(own[flag]).split(',');
    const isMatched = (settings: Settings): boolean =>
      canonicalValue(settings, spec)
        .split(',')
        .every((item) => items.includes(item));
    const [first] = setters;
    if (first === undefined || setters.some(isMatched)) return [];
    if (!isPublic(spec)) return { flag };
    return { flag, value: flag === 'feature-gates' ? canonicalValue(first, spec) : first.text(flag) };
  });
}
