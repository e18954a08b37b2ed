// The settings of --join and --self-heal.
import { credentials } from './discovery-settings.ts';
import { type Settings, SettingsError } from './settings.ts';

export interface JoinCredentials {
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
  readonly user: string;
  readonly password: string;
}

export interface JoinSettings extends JoinCredentials {
  readonly endpoints: readonly string[];
  readonly timeoutMs: number;
}

export interface SelfHealSettings {
  /** For membership changes, if the peers do not use mutual TLS. */
  readonly credentials: JoinCredentials;
  /** What a running member does when it is removed: stay idle until it is stopped, or report a fatal error. */
  readonly whenRemoved: 'wait' | 'fail';
}

/** Each of these says how to find the cluster, and overrides a --self-heal that a unit file or an image has set. */
const OVERRIDES_SELF_HEAL = ['join', 'discovery', 'discovery-endpoints'];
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
  const timeoutMs = settings.durationMs('join-timeout');
  if (timeoutMs <= 0) throw new SettingsError('--join-timeout must be greater than 0');
  return { endpoints, timeoutMs, ...joinCredentials(settings) };
}

/** Undefined without --self-heal, or if another flag overrides it. @throws SettingsError */
export function selfHealSettings(settings: Settings): SelfHealSettings | undefined {
  if (!settings.bool('self-heal') || OVERRIDES_SELF_HEAL.some((name) => settings.text(name) !== ''))
    return undefined;
  return { credentials: joinCredentials(settings), whenRemoved: 'wait' };
}

function joinCredentials(settings: Settings): JoinCredentials {
  const [certFile, keyFile] = [settings.text('join-cert'), settings.text('join-key')];
  if ((certFile === '') !== (keyFile === ''))
    throw new SettingsError('--join-cert and --join-key must be given together');
  const caFile = settings.text('join-cacert') || settings.text('trusted-ca-file');
  return { caFile, certFile, keyFile, ...credentials(settings, 'join') };
}
