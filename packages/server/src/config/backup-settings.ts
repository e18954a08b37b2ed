// Parses `--backup-dir`, `--backup-interval` and `--backup-keep`.
import { type Settings, SettingsError } from './settings.ts';

const MIN_INTERVAL_MS = 1000;

export interface BackupSettings {
  readonly directory: string;
  readonly intervalMs: number;
  /** 0 keeps all. */
  readonly keep: number;
}

/** Undefined if backups are off. @throws SettingsError */
export function backupSettings(settings: Settings): BackupSettings | undefined {
  const directory = settings.text('backup-dir');
  if (directory === '') {
    const orphan = ['backup-interval', 'backup-keep'].find((name) => settings.isChanged(name));
    if (orphan !== undefined) throw new SettingsError(`--${orphan} requires --backup-dir`);
    return undefined;
  }
  const intervalMs = settings.durationMs('backup-interval');
  if (intervalMs < MIN_INTERVAL_MS) throw new SettingsError('--backup-interval must be at least 1s');
  return { directory, intervalMs, keep: settings.int('backup-keep') };
}
