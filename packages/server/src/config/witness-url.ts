// Parses `--witness-url`, which has the forms of `--archive-url`.
import { type ArchiveLocation, parseStoreUrl } from './archive-settings.ts';

export interface WitnessSettings {
  /** It holds no credentials, so it may be logged. */
  readonly url: string;
  readonly location: ArchiveLocation;
}

/** @throws SettingsError, without the URL's text, which may contain credentials */
export function parseWitnessUrl(url: string): WitnessSettings {
  return { url, location: parseStoreUrl(url, '--witness-url') };
}
