export { FEATURE_GATES, type FeatureGate } from './feature-gates.ts';
export { formatGoDuration } from './go-values.ts';
export { flagsPage } from './help.ts';
export { loadCommand } from './load.ts';
export { defaultConfig, type ServerConfig } from './server-config.ts';
export { publicArguments, SettingsError } from './settings.ts';
export { isTlsUrl, type ListenUrl } from './url-settings.ts';
