// The state of one start, shared by its steps.

import type { PeerTransport } from '../../contracts/transport.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import type { Member } from '../../member/member.ts';
import type { MemberOptions } from '../../member/options.ts';
import type { MemberSettings } from '../../member/settings.ts';
import type { PasswordHasher } from '../../state/auth/passwords.ts';

export interface Startup {
  readonly options: StartupOptions;
  readonly settings: MemberSettings;
  readonly paths: DataPaths;
  /** Run in reverse order if the start fails. */
  readonly cleanups: (() => unknown)[];
  /** The member and its transport are created last, so the callbacks of components created earlier read them from here. */
  member?: Member;
  transport?: PeerTransport;
}

/** The public options, and those that only an instance passes. */
export interface StartupOptions extends MemberOptions {
  readonly passwordHasher?: PasswordHasher;
}
