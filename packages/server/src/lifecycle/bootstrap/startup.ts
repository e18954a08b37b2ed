// The state of one start, shared by its steps.

import type { ServerConfig } from '../../config/index.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import type { MemberHost, MemberSizes } from '../../member/host.ts';
import type { Member } from '../../member/member.ts';

/** What the replicated state needs. A replay builds that state without a member. */
export interface StateStartup {
  readonly settings: ServerConfig;
  readonly host: MemberSizes &
    Pick<MemberHost, 'clock' | 'random' | 'logger' | 'passwordHasher' | 'stagedIndex'> &
    Partial<Pick<MemberHost, 'observer'>>;
  /** The member and its transport are created last, so the callbacks of components created earlier read them from here. */
  member?: Member;
  transport?: PeerTransport;
}

export interface Startup extends StateStartup {
  readonly host: MemberHost;
  readonly paths: DataPaths;
  /** Run in reverse order if the start fails. */
  readonly cleanups: (() => unknown)[];
}
