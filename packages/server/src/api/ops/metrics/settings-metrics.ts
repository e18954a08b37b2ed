// Reports the effective settings that `etcdctl doctor` bases its advice on. The metrics page is public, so it shows no paths or
// URLs.
import type { ServerConfig } from '../../../config/index.ts';
import type { Exposition } from './exposition.ts';

const onOrOff = (isOn: boolean): string => (isOn ? 'on' : 'off');

export function addSettingsMetrics(page: Exposition, config: ServerConfig): void {
  const labels = {
    auto_compaction: config.compactsForSpace ? 'space' : config.autoCompaction.mode,
    cluster_version_limit: config.clusterVersionLimit || 'off',
    self_heal: onOrOff(config.selfHeal !== undefined),
    v2: onOrOff(config.enableV2),
    v2_keys: config.hasOpenV2Keys ? 'open' : 'protected',
    wal_dir: onOrOff(config.walDir !== ''),
  };
  page.gauges('quorate_settings_info', 'Which optional behaviour this member has.', () => [[labels, 1]]);
}
