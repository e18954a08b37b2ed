// The optional features that a run with real faults, or a soak, turns on.
import { Draw } from '@quorate/simulator';

export const SWITCHES = [
  'tls',
  'auth',
  'archive',
  'backups',
  'prefixQuotas',
  'tracing',
  'compaction',
  'autoDefrag',
  'priorities',
  'selfHeal',
] as const;
export const AUDIT_LEVELS = ['off', 'admin', 'writes', 'all'] as const;

type Switch = (typeof SWITCHES)[number];
type AuditLevel = (typeof AUDIT_LEVELS)[number];
export type Features = Readonly<Record<Switch, boolean> & { audit: AuditLevel }>;

function featuresOf(audit: AuditLevel, isOn: (name: Switch, at: number) => boolean): Features {
  return { audit, ...Object.fromEntries(SWITCHES.map((name, at) => [name, isOn(name, at)])) } as Features;
}

const ALL = featuresOf('all', () => true);
const NONE = featuresOf('off', () => false);

/**
 * Runs in which any two features meet in all their settings. Each audit level gets the switches whose number has one bit
 * set, and then the others. Any two numbers differ in some bit.
 */
export const EVERY_PAIR: readonly Features[] = [
  ...AUDIT_LEVELS.flatMap((audit, bit) =>
    [0, 1].map((value) => featuresOf(audit, (_, at) => ((at >> bit) & 1) === value)),
  ),
  ALL,
  NONE,
];

export function drawFeatures(seed: number): Features {
  const draw = new Draw(seed, 'features');
  return featuresOf(draw.pick(AUDIT_LEVELS), () => draw.chance(0.5));
}

/** In the form that `parseFeatures` reads. */
export function describeFeatures(features: Features): string {
  return [...SWITCHES.filter((name) => features[name]), `audit=${features.audit}`].join();
}

/** Reads `all`, `none`, or a list such as `tls,audit=writes`. Undefined if a name is unknown. */
export function parseFeatures(text: string): Features | undefined {
  if (text === 'all' || text === 'none') return text === 'all' ? ALL : NONE;
  const names = new Set(text.split(','));
  const audit = AUDIT_LEVELS.find((level) => names.delete(`audit=${level}`)) ?? 'off';
  const features = featuresOf(audit, (name) => names.delete(name));
  return names.size === 0 ? features : undefined;
}
