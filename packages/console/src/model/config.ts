// What the page and the program that serves it agree on.
import type { Connection } from '@quorate/admin';

/** The body of `/ui/config.json`. */
export interface ConsoleConfig {
  /** True under `etcdctl ui`, which relays requests. A specific member is then at `/members/<decimal ID>/`. */
  readonly relay: boolean;
  /** The `--user` of `etcdctl ui`. The relay completes an Authenticate request without a name with these credentials. */
  readonly user?: string | undefined;
  /** How `etcdctl ui` reached the cluster, for the commands that the page suggests. */
  readonly connection?: Connection | undefined;
}

/** The request header that carries the per-run token of `etcdctl ui`. */
export const TOKEN_HEADER = 'x-console-token';
