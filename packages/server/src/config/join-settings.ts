// The settings of --join.
import { credentials } from './discovery-settings.ts';
import { type Settings, SettingsError } from './settings.ts';

export interface JoinSettings {
  readonly endpoints: readonly string[];
  readonly timeoutMs: number;
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly user: string;
  readonly password: string;
}

const OTHER_BOOTSTRAP_FLAGS = ['initial-cluster', 'discovery', 'discovery-endpoints', 'discovery-srv'];

/** Undefined without --join. @throws SettingsError */
export function joinSettings(settings: Settings): JoinSettings | undefined {
  const endpoints = settings.list('join');
  if (endpoints.length === 0) return undefined;
  if (endpoints.some((url) => !/^(https?|unixs?):\/\/[^@]+$/.test(url) || !URL.canParse(url))) {
    throw new SettingsError('--join takes client URLs without credentials, such as http://10.0.0.1:2379');
  }
  const other = settings.bool('force-new-cluster')
    ? 'force-new-cluster'
    : OTHER_BOOTSTRAP_FLAGS.find((name) => settings.text(name) !== '');
  if (other !== undefined) throw new SettingsError(`--join cannot be combined with --${other}`);
  const [certFile, keyFile] = [settings.text('join-cert'), settings.text('join-key')];
  if ((certFile === '') !== (keyFile === ''))
    throw new SettingsError('--join-cert and --join-key must be given together');
  const timeoutMs = settings.durationMs('join-timeout');
  if (timeoutMs <= 0) throw new SettingsError('--join-timeout must be greater than 0');
  const caFile = settings.text('join-cacert') || settings.text('trusted-ca-file');
  return { endpoints, timeoutMs, caFile, certFile, keyFile, ...credentials(settings, 'join') };
}
