// The flags of a member that advice depends on.
import type { MemberFacts } from './facts.ts';

/** A value is undefined if the member does not reveal it. */
export interface MemberSettings {
  readonly compactsItself: boolean | undefined;
  readonly healsItself: boolean | undefined;
  readonly hasWalDir: boolean | undefined;
  readonly servesV2: boolean | undefined;
}

/** Whether the member's v3 authentication also protects its v2 keys. */
export function protectsV2Keys(metrics: MemberFacts['metrics']): boolean {
  return metrics?.label('quorate_settings_info', 'v2_keys') === 'protected';
}

/** Older members and Go etcd show only their command line. A flag that is absent there is unknown, not off. */
export function settingsOf({
  metrics,
  commandLine = [],
}: Pick<MemberFacts, 'metrics' | 'commandLine'>): MemberSettings {
  const setting = (label: string, flag: RegExp): boolean | undefined => {
    const value = metrics?.label('quorate_settings_info', label);
    if (value !== undefined) return value !== 'off';
    return flag.test(` ${commandLine.join(' ')} `) || undefined;
  };
  return {
    compactsItself: setting(
      'auto_compaction',
      / --?auto-compaction-(mode[= ]space|retention[= ](?!0+[a-z]* ))/,
    ),
    healsItself: setting('self_heal', / --?self-heal(=true)? /),
    hasWalDir: setting('wal_dir', / --?wal-dir[= ]/),
    servesV2: setting('v2', / --?enable-v2(=true)? /),
  };
}
