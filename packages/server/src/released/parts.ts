// Adapts a program's own backend and transport to the server's interfaces. The program's objects are never modified.
import { AssertionError } from '@quorate/base';
import { LmdbBackend, type Backend as StrictBackend } from '@quorate/storage';
import type { PeerTransport as StrictTransport } from '../contracts/transport.ts';
import type { PeerTransport } from './shapes.ts';
import type { Backend } from './store-shapes.ts';

export function adaptBackend(own: Backend): StrictBackend {
  // The server recognizes this class, to watch its file and to read snapshots on a thread.
  if (own instanceof LmdbBackend) return own;
  return new BackendAdapter(own);
}

/** Undoes `adaptBackend`, so that a program gets back the object that it passed. */
export function ownBackend(backend: Backend): Backend {
  return backend instanceof BackendAdapter ? backend.own : backend;
}

class BackendAdapter implements StrictBackend {
  readonly own: Backend;
  readonly oldestTransfer = undefined;

  constructor(own: Backend) {
    this.own = own;
  }

  appendRevisions: StrictBackend['appendRevisions'] = (revisions) => revisions.appendTo(this.own);
  /** The store reads whatever is missing from the result with `getRevision`. */
  getPuts: StrictBackend['getPuts'] = (...args) => this.own.getPuts?.(...args) ?? [];
  removalAllowance = (): number => this.own.removalAllowance?.() ?? Number.POSITIVE_INFINITY;
  setWaitsForSpace = (waits: boolean): void => this.own.setWaitsForSpace?.(waits);
  slackBytes = async (): Promise<number> => (await this.own.slackBytes?.()) ?? 0;
  expediteHashes = (): void => this.own.expediteHashes?.();

  prepareRemovals(done: () => void): void {
    if (this.own.prepareRemovals === undefined) done();
    else this.own.prepareRemovals(done);
  }

  reportDamage(detail: string): never {
    throw this.own.reportDamage?.(detail) ?? new AssertionError(detail);
  }

  /** A backend without this property may refer to appended bytes forever, so they are never reused. */
  get oldestBorrowedRevision(): number {
    return this.own.oldestBorrowedRevision ?? 0;
  }

  get isOutOfSpace(): boolean {
    return this.own.isOutOfSpace === true;
  }

  // The rest is passed through.

  get: StrictBackend['get'] = (...args) => this.own.get(...args);
  put: StrictBackend['put'] = (...args) => this.own.put(...args);
  delete: StrictBackend['delete'] = (...args) => this.own.delete(...args);
  range: StrictBackend['range'] = (...args) => this.own.range(...args);
  appendRevision: StrictBackend['appendRevision'] = (...args) => this.own.appendRevision(...args);
  deleteRevision: StrictBackend['deleteRevision'] = (...args) => this.own.deleteRevision(...args);
  getRevision: StrictBackend['getRevision'] = (...args) => this.own.getRevision(...args);
  readRevisions: StrictBackend['readRevisions'] = (...args) => this.own.readRevisions(...args);
  readIndex: StrictBackend['readIndex'] = (...args) => this.own.readIndex(...args);
  setBeforeCommit: StrictBackend['setBeforeCommit'] = (...args) => this.own.setBeforeCommit(...args);
  setObserver: StrictBackend['setObserver'] = (...args) => this.own.setObserver(...args);
  defragment: StrictBackend['defragment'] = (...args) => this.own.defragment(...args);
  hashRevisions: StrictBackend['hashRevisions'] = (...args) => this.own.hashRevisions(...args);
  forceCommit: StrictBackend['forceCommit'] = () => this.own.forceCommit();
  size: StrictBackend['size'] = () => this.own.size();
  releaseMemory: StrictBackend['releaseMemory'] = () => this.own.releaseMemory();
  hashAll: StrictBackend['hashAll'] = () => this.own.hashAll();
  snapshot: StrictBackend['snapshot'] = () => this.own.snapshot();
  abandon: StrictBackend['abandon'] = () => this.own.abandon();
  close: StrictBackend['close'] = () => this.own.close();

  get pendingBytes(): StrictBackend['pendingBytes'] {
    return this.own.pendingBytes;
  }
  get pageCache(): StrictBackend['pageCache'] {
    return this.own.pageCache;
  }
  get damage(): StrictBackend['damage'] {
    return this.own.damage;
  }
  get counters(): StrictBackend['counters'] {
    return this.own.counters;
  }
  get openReaders(): StrictBackend['openReaders'] {
    return this.own.openReaders;
  }
  get strandedBytes(): StrictBackend['strandedBytes'] {
    return this.own.strandedBytes;
  }
}

export function adaptTransport(own: PeerTransport): StrictTransport {
  return {
    isPostingProposal: (id) => own.isPostingProposal?.(id) === true,
    streamEndedMs: (id) => own.streamEndedMs?.(id),
    batchesOverLongLink: (leader) => own.batchesOverLongLink?.(leader) === true,
    askReport: own.askReport && ((...args) => own.askReport?.(...args)),
    send: (...args) => own.send(...args),
    addPeer: (...args) => own.addPeer(...args),
    removePeer: (...args) => own.removePeer(...args),
    updatePeer: (...args) => own.updatePeer(...args),
    activeSinceMs: (...args) => own.activeSinceMs(...args),
    versionOf: (...args) => own.versionOf(...args),
    softwareOf: (...args) => own.softwareOf(...args),
    renewLease: (...args) => own.renewLease(...args),
    leaseTimeToLive: (...args) => own.leaseTimeToLive(...args),
    promoteMember: (...args) => own.promoteMember(...args),
    stop: () => own.stop(),
  };
}
