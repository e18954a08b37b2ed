/** Flags of every command that reads an archive. */
import { flag } from '../cli/flag-set.ts';

export const identityFlag = flag(
  'identity',
  'repeated',
  'File with the age private keys of an encrypted archive. May be given more than once.',
);
export const spanFlag = flag('span', 'string', "Use only this span of 'etcdutl archive list'.");
export const timeFlag = flag(
  'time',
  'string',
  'Point in time: RFC 3339, local "2026-12-25 14:03", or "10m ago".',
);
