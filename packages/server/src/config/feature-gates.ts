import { parseGoBool } from './go-values.ts';
import { type Settings, SettingsError } from './settings.ts';

/** etcd's feature gates and their stages. */
export const FEATURE_GATES = {
  AllAlpha: 'ALPHA',
  AllBeta: 'BETA',
  CompactHashCheck: 'ALPHA',
  FastLeaseKeepAlive: 'BETA',
  InitialCorruptCheck: 'ALPHA',
  LeaseCheckpoint: 'ALPHA',
  LeaseCheckpointPersist: 'ALPHA',
  NonBlockingDefrag: 'ALPHA',
  PriorityRequest: 'ALPHA',
  SetMemberLocalAddr: 'ALPHA',
  StopGRPCServiceOnDefrag: 'ALPHA',
  TxnModeWriteWithSharedBuffer: 'BETA',
} as const;

export type FeatureGate = keyof typeof FEATURE_GATES;

/** The gates that change what Quorate does. All of them are alpha. */
const WORKING_GATES = [
  'AllAlpha',
  'CompactHashCheck',
  'InitialCorruptCheck',
  'LeaseCheckpoint',
  'SetMemberLocalAddr',
] as const;

function givenGates(settings: Settings): Map<string, boolean> {
  const gates = new Map<string, boolean>();
  for (const gate of settings.list('feature-gates').filter((item) => item !== '')) {
    const [name = '', value = ''] = gate.split('=', 2).map((part) => part.trim());
    const isOn = parseGoBool(value);
    if (!Object.hasOwn(FEATURE_GATES, name)) throw new SettingsError(`unrecognized feature gate: ${name}`);
    if (isOn === undefined)
      throw new SettingsError(`invalid value of ${name}=${value}: expected true or false`);
    gates.set(name, isOn);
  }
  return gates;
}

/** Whether `--feature-gates` enables a gate, by name or through AllAlpha. @throws SettingsError */
export function featureGate(settings: Settings, name: (typeof WORKING_GATES)[number]): boolean {
  const gates = givenGates(settings);
  return gates.get(name) ?? gates.get('AllAlpha') ?? false;
}

/** Unlike in etcd, lease checkpoints are on unless they are turned off by name. @throws SettingsError */
export function leaseCheckpoints(settings: Settings): boolean {
  return givenGates(settings).get('LeaseCheckpoint') ?? true;
}

export function gatesWithoutEffect(settings: Settings): string[] {
  return [...givenGates(settings).keys()].filter((name) => !WORKING_GATES.some((gate) => gate === name));
}

/** The gates that make a difference to the defaults, each as `Name=true` or `Name=false`. @throws SettingsError */
export function gatesWithEffect(settings: Settings): string[] {
  return WORKING_GATES.flatMap((name) => {
    if (name === 'LeaseCheckpoint') return leaseCheckpoints(settings) ? [] : `${name}=false`;
    return name !== 'AllAlpha' && featureGate(settings, name) ? `${name}=true` : [];
  });
}
