// The hosts on which a runbook is performed, as an operator sees them. They are simulated, or run real processes.

export interface StartFlags {
  readonly name: string;
  /** The value of --initial-cluster. */
  readonly initialCluster: string;
  readonly state: 'new' | 'existing';
  readonly forceNewCluster: boolean;
}

export interface Listed {
  readonly id: bigint;
  readonly url: string;
  readonly isLearner: boolean;
}

export type MemberCommand =
  | { readonly kind: 'memberAdd'; readonly peerURLs: readonly string[]; readonly isLearner: boolean }
  | { readonly kind: 'memberUpdate'; readonly id: bigint; readonly peerURLs: readonly string[] }
  | { readonly kind: 'memberRemove' | 'memberPromote'; readonly id: bigint };

/** What a linearizable read at a host returns. */
export interface View {
  readonly keys: readonly string[];
  readonly members: readonly Listed[];
}

/** Puts saved files on a stopped host. A `clone` of the whole volume keeps their inode numbers. */
export type Image = (host: number, kind: 'copy' | 'clone') => Promise<void>;

/** Runs `snapshot restore` on a stopped and empty host. @param initialCluster undefined for no flags */
export type Backup = (host: number, initialCluster: string | undefined) => Promise<void>;

export interface Site {
  peerUrl(host: number): string;
  /** Gives a stopped host the address that `nextPeerUrl` names. */
  readdress(host: number): void;
  nextPeerUrl(host: number): string;
  /** A service manager restarts the process until `stop`, and reads the flags each time. */
  start(host: number, flags: () => StartFlags): void;
  stop(host: number): Promise<void>;
  wipe(host: number): void;
  /** Saves the files of a stopped host. */
  saveImage(host: number): Promise<Image>;
  saveBackup(host: number): Promise<Backup>;
  /** `etcdutl recover`. A refusal changes nothing. */
  recover(host: number): Promise<void>;
  /** These three return false or undefined if the request fails. */
  command(host: number, command: MemberCommand): Promise<boolean>;
  put(host: number, key: string): Promise<boolean>;
  read(host: number): Promise<View | undefined>;
  /** The keys in the store of a member that runs but does not serve, if the site can see into it. */
  withheldKeys?(host: number): readonly string[];
  /** Why the process last waited or exited. */
  lastWords(host: number): string;
  pause(delayMs: number): Promise<void>;
  /** Waits until the condition holds, or for as long as a cluster may take to settle. */
  settle(isSettled: () => Promise<boolean>): Promise<void>;
}
