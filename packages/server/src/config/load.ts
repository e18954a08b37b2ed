// Builds the configuration from the command line, the environment or the config file, and decides which of them take effect.
import { readFileSync } from 'node:fs';
import { readConfigFile } from './config-file.ts';
import { makeServerConfig, type ServerConfig } from './server-config.ts';
import { readArguments, readEnvironment, Settings, SettingsError, settingVariables } from './settings.ts';
import { configWarnings } from './warnings.ts';
import { decodeText } from './yaml-file.ts';

/** What the command line asks for. */
export type Command =
  | { readonly kind: 'help' }
  | { readonly kind: 'version' }
  | { readonly kind: 'serve'; readonly config: ServerConfig; readonly warnings: readonly string[] };

/** Splits off the value of --config-file. */
function takeConfigFile(args: readonly string[]): {
  readonly path?: string;
  readonly others: readonly string[];
} {
  for (const [at, word] of args.entries()) {
    const match = /^--?config-file(?:=(.*))?$/s.exec(word);
    if (match === null) continue;
    const path = match[1] ?? args[at + 1];
    if (path === undefined) throw new SettingsError('flag needs an argument: -config-file', 2);
    return { path, others: args.toSpliced(at, match[1] === undefined ? 2 : 1) };
  }
  return { others: args };
}

/** etcd requires this only for flags and variables. With a config file, it advertises the default URL. */
function requireAdvertisedUrls(settings: Settings): void {
  if (settings.text('proxy') !== 'off') return;
  if (settings.isSet('listen-client-urls') && !settings.isSet('advertise-client-urls')) {
    throw new SettingsError(
      '--advertise-client-urls is required when --listen-client-urls is set explicitly',
    );
  }
}

/** Reads the command line, the environment and the config file. @throws SettingsError */
export function loadCommand(
  args: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
): Command {
  if (args.some((word) => /^--?(h|help)$/.test(word))) return { kind: 'help' };
  if (args.some((word) => /^--?version(=true)?$/.test(word))) return { kind: 'version' };
  const { path = env['ETCD_CONFIG_FILE'], others } = takeConfigFile(args);
  let settings = new Settings();
  // The arguments must be valid flags even with a config file, which overrides them all.
  readArguments(settings, others);
  if (path !== undefined && path !== '') {
    let text: string;
    try {
      text = decodeText(readFileSync(path));
    } catch (error) {
      throw new SettingsError(`error loading config file: ${(error as Error).message}`);
    }
    const ignored = [...settings.names().map((name) => `--${name}`), ...settingVariables(env)];
    settings = readConfigFile(path, text);
    if (ignored.length > 0)
      settings.warnings.push(`ignored because a config file is given: ${ignored.join(', ')}`);
  } else {
    readEnvironment(settings, env);
    requireAdvertisedUrls(settings);
  }
  const config = makeServerConfig(settings);
  return { kind: 'serve', config, warnings: configWarnings(settings, config) };
}
