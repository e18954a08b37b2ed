/** The public Session, whose `client` is a whole EtcdClient. */
import type { EtcdClient } from './client.ts';
import { Session as RecipeSession } from './recipes/session.ts';

/** A lease that is renewed until it is closed. `Mutex` and `Election` hold their keys under it. */
export type Session = RecipeSession<EtcdClient>;
export const Session: typeof RecipeSession = RecipeSession;
