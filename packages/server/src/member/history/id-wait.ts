// A new member serves only once it has stored its history's ID, because it could not otherwise recognize a recovery of its cluster.
// It does not wait for ever: a cluster of Go etcd has no ID, and a peer that has the ID may be down.
import type { MemberContext } from '../member-parts.ts';

export class IdWait {
  readonly #context: Pick<MemberContext, 'history' | 'lifecycle' | 'cluster'>;
  #waiting: { readonly serve: () => void; readonly unasked: Set<bigint> } | undefined;

  constructor(context: Pick<MemberContext, 'history' | 'lifecycle' | 'cluster'>) {
    this.#context = context;
  }

  /** @param serve is called when the member has stored the ID, or when every present peer has been asked for it in vain */
  begin(serve: () => void): void {
    const { cluster } = this.#context;
    const unasked = cluster.members().flatMap(({ id }) => (id === cluster.localId ? [] : [id]));
    this.#waiting = { serve, unasked: new Set(unasked) };
  }

  asked(id: bigint): void {
    this.#waiting?.unasked.delete(id);
  }

  serveIfOver(): void {
    const { history, lifecycle, cluster } = this.#context;
    if (this.#waiting === undefined || !lifecycle.isRunning) return;
    const { serve, unasked } = this.#waiting;
    const isAsking = cluster.members().some(({ id }) => unasked.has(id));
    if (history.current?.id === undefined && (history.isDeriving || isAsking)) return;
    this.#waiting = undefined;
    serve();
  }
}
