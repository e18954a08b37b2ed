// `quorate/server`: the public API for embedders. Exports for other workspaces belong in internal.ts.

export { SettingsError } from './config/index.ts';
export type { Logger as MemberLogger } from './contracts/logger.ts';
export {
  type Command,
  type EmbeddedServer,
  loadCommand,
  type ServerConfig,
  startServer,
} from './embed/from-flags.ts';
export type { Compaction, MemberFlags, MemberTlsOptions, StartOptions } from './embed/member-settings.ts';
export { type RunningMember, startMember } from './embed/start-member.ts';
export { createLogger, type Logger, type LogOptions, type RootLogger } from './logging/logger.ts';
