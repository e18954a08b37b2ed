// Decides when a member of a pair registers, takes the witness's record, and gives it back. DESIGN.md has the numbered rules.
import { coverageMark, hex64 } from '@quorate/base';
import type { ConfChange } from '@quorate/proto';
import { type Entry, EntryType } from '@quorate/raft';
import type { LogPosition } from '../../contracts/peer-report.ts';
import type { Floor, Holder, WitnessReport, WitnessStatus } from '../../contracts/witness.ts';
import { survivorHash } from '../../datadir/evidence/history-rules.ts';
import { WITNESS_POLL_MS } from '../limits.ts';
import type { MemberContext } from '../member-parts.ts';
import { PairView, type WitnessParts } from './pair-view.ts';
import type { WitnessRecord } from './record.ts';
import { StoreFailure } from './record-client.ts';
import { encodeRegistration, endsRegistration } from './registrations.ts';
import { StatusLog, statusOf } from './status.ts';

type Call = Promise<unknown> | undefined;

export class Witness {
  readonly #context: MemberContext;
  readonly #parts: WitnessParts;
  readonly #view: PairView;
  readonly #statusLog: StatusLog;
  /** The registration whose record this member holds, and counts as its quorum (rules 2 and 5). */
  #heldId: string | undefined;
  /** The end of the log when this member last stopped counting alone, or started (rule 6). */
  #aloneThrough: number;
  /** The version on which the last write to take the record was conditional. Until it is replaced, that write may be applied. */
  #takenFrom: string | undefined;
  /** The registration that this leader has appended, until it tries to write its record (rule 3). */
  #appended: { readonly id: string; readonly term: number } | undefined;
  /** What the last poll has left to do. */
  readonly #due = { write: true, read: false, proof: false, seek: false };
  /** When the last poll began, or the last call failed. */
  #polledMs: number;
  #isCalling = false;
  #isLeaving = false;
  #reported = { serial: 0, text: '' };
  #announcedSerial = 0;

  /** @throws FatalError */
  constructor(context: MemberContext, parts: WitnessParts) {
    const { node, clock } = context;
    this.#context = context;
    this.#parts = parts;
    this.#view = new PairView(context, parts);
    this.#statusLog = new StatusLog(context);
    this.#aloneThrough = node.log.last;
    this.#polledMs = clock.nowMs();
    // Raft asks at each count, because an entry can end the registration between two ticks.
    node.countAloneWhile(() => this.#heldId !== undefined && this.#heldId === this.#view.registration?.id);
  }

  get status(): WitnessStatus {
    const isPeerHolder = this.isPeerHolder;
    return statusOf(this.#view, {
      isAlone: this.#context.node.isQuorumAlone,
      isHolder: this.#isHolder === true,
      isPeerHolder,
    });
  }

  get report(): WitnessReport {
    const { client, facts, registrations, problem, isSick, peer, watch } = this.#view;
    const { applied: registration, appliedIndex } = registrations;
    const peerProbe = client.sought?.isFound === true ? client.sought.probe : undefined;
    const fields = {
      probe: client.probe,
      peerProbe,
      isHolder: this.#isHolder,
      counter: client.seen?.record?.counter ?? 0,
      isCopy: facts.isCopy,
      isSick,
      isStalled: peer !== undefined && watch.isOwnSyncStalled,
      // A holder must not call the pair protected as soon as it has given the record back.
      problem: problem ?? (peer === undefined || client.hasWritten ? undefined : 'unverified'),
    };
    const text = JSON.stringify([fields, registration?.id]);
    if (text !== this.#reported.text) this.#reported = { serial: this.#reported.serial + 1, text };
    return { ...fields, registration, appliedIndex, serial: this.#reported.serial };
  }

  /** The peer's own word counts first, because it is newer than this member's last read. */
  get isPeerHolder(): boolean {
    const { peer, peerReport, current, isPeerPlain } = this.#view;
    if (peer === undefined || this.#heldId !== undefined || isPeerPlain) return false;
    return peerReport?.isHolder ?? current?.holder?.id === peer;
  }

  /** Whether this voter is a quorum by itself, or would become one if its peer failed. It is a forecast, and entitles to nothing. */
  mayServeAlone(id: bigint): boolean {
    const { peer, peerReport, current, problem, registration, isPeerPlain } = this.#view;
    const { node } = this.#context;
    if (node.isQuorumAlone) return id === node.id;
    if (this.isPeerHolder) return id === peer;
    if (id === node.id) return peer !== undefined && problem === undefined;
    // A peer that is out of reach may have taken the record, also if this member cannot read it.
    const isEntitled = id === peer && registration !== undefined && !isPeerPlain;
    return isEntitled && current?.holder?.id !== node.id && peerReport?.problem === undefined;
  }

  mayElect(last: LogPosition): boolean {
    return this.#view.peer === undefined || this.#view.floor.mayElect(last);
  }

  /** Whether a membership change would end the registration that this member needs for its quorum. */
  wouldLoseQuorum(change: ConfChange): boolean {
    const { watch, current } = this.#view;
    const isNeeded = this.#context.node.isQuorumAlone || (watch.isAway && current !== undefined);
    return isNeeded && endsRegistration(change, [this.#context.node.id]);
  }

  applied(entry: Entry): void {
    this.#view.registrations.apply(entry);
  }

  /** Call it before a snapshot is recorded in the WAL, because a restart reads only the later entries. */
  async saveRegistration(): Promise<void> {
    if (this.#view.registrations.applied !== undefined) await this.#view.facts.save();
  }

  /** This member is about to stop, and takes the record no more. @returns whether it can still give it back first */
  leave(): boolean {
    const { watch, client } = this.#view;
    this.#isLeaving = true;
    return this.#mayHold && this.#view.peer !== undefined && !watch.isAway && client.error === undefined;
  }

  close(): void {
    this.#parts.access.store.close();
  }

  tick(): void {
    this.#view.tick();
    this.#step();
    this.#statusLog.note(this.status);
  }

  get #isHolder(): boolean | undefined {
    const { current, client } = this.#view;
    if (this.#heldId !== undefined) return true;
    if (current === undefined || client.error !== undefined) return undefined;
    return current.holder?.id === this.#context.node.id;
  }

  /** Whether the record names this member, or a write that names it may still be applied. */
  get #mayHold(): boolean {
    const { current, client } = this.#view;
    if (this.#heldId !== undefined) return true;
    if (current === undefined) return false;
    return current.holder?.id === this.#context.node.id || this.#takenFrom === client.seen?.version;
  }

  get #followsPeer(): boolean {
    const { peer, watch } = this.#view;
    return this.#context.node.leader === peer && !watch.isAway;
  }

  #step(): void {
    const { lifecycle, history, clock } = this.#context;
    if (!lifecycle.isRunning || history.current?.id === undefined) return;
    this.#view.noteRecord();
    this.#reviewHold();
    const call = this.#isCalling ? undefined : this.#nextCall();
    if (call !== undefined) {
      this.#isCalling = true;
      void call
        .catch((error: unknown) => {
          if (!(error instanceof StoreFailure)) throw error;
          this.#polledMs = clock.nowMs();
        })
        .finally(() => {
          this.#isCalling = false;
          clock.defer(() => this.#step());
        });
    }
    const { serial } = this.report;
    if (serial !== this.#announcedSerial && this.#view.peer !== undefined) this.#parts.reports.announce();
    this.#announcedSerial = serial;
  }

  /** Stops counting alone, which is the first step of giving the record back (rule 6). */
  #reviewHold(): void {
    const { node, logger } = this.#context;
    const { registration, current, watch, rivalry, isOutdated, peer } = this.#view;
    if (this.#heldId === undefined) return;
    // A holder keeps a record that has gone back to a free version, and writes it again before a peer that missed the later ones takes it.
    const isTakenAway =
      current !== undefined && (isOutdated ? current.holder?.id === peer : current.holder?.id !== node.id);
    const isValid = registration?.id === this.#heldId;
    if (isValid && !isTakenAway && rivalry !== 'retired' && !this.#followsPeer && !watch.hasCaughtUp) {
      // A sick leader goes on sending heartbeats, so no election would begin.
      if (node.leader === peer) this.#campaign();
      return;
    }
    if (isTakenAway && isValid)
      logger.error(
        'witness: the record no longer names its holder, so the store has returned an earlier version',
      );
    this.#heldId = undefined;
    this.#aloneThrough = node.log.last;
  }

  #nextCall(): Call {
    const { client, peer, peerReport } = this.#view;
    const due = this.#due;
    const nowMs = this.#context.clock.nowMs();
    const isDue = nowMs - this.#polledMs >= this.#pollMs;
    if (client.error !== undefined && !isDue) return undefined;
    if (peer === undefined) return this.#seal();
    if (isDue) {
      this.#polledMs = nowMs;
      due.write = due.read = true;
      due.seek = client.sought?.isFound === false;
      due.proof = peerReport?.problem === 'not-shared';
    }
    // The first read precedes the proof, because the election waits for it.
    if (client.seen !== undefined && (client.probe === undefined || due.proof)) {
      due.proof = false;
      return client.prove();
    }
    if (client.isStale) return this.#read();
    // A poll reads only if there is nothing to write, because a write also shows whether the record has changed.
    const call = this.#register(peer) ?? this.#use(peer);
    if (call !== undefined) return call;
    const probe = peerReport?.probe;
    if (probe === undefined || (probe === client.sought?.probe && !due.seek))
      return due.read ? this.#read() : undefined;
    due.seek = false;
    return client.seek(peer, probe);
  }

  #read(): Call {
    this.#due.read = false;
    return this.#view.client.read();
  }

  /** A record that either member knows to be outdated is replaced like a deleted one. */
  get #needsRecord(): boolean {
    const { current, isOutdated, peerReport, registration } = this.#view;
    return (
      current === undefined ||
      isOutdated ||
      (peerReport?.problem === 'outdated' && peerReport.registration?.id === registration?.id)
    );
  }

  get #pollMs(): number {
    const { peer, watch, current, problem } = this.#view;
    const isWaiting = peer !== undefined && (watch.isAway || current?.holder !== undefined || this.#mayHold);
    if (isWaiting && this.#heldId === undefined) return this.#context.settings.electionTimeoutMs;
    // A holder must notice soon that a recovery has retired its record.
    const isCalm = problem === undefined && this.#heldId === undefined;
    return isCalm ? WITNESS_POLL_MS.healthy : WITNESS_POLL_MS.problem;
  }

  get #mayWrite(): boolean {
    const { facts, recordProblem, floor } = this.#view;
    return !facts.isCopy && recordProblem === undefined && floor.unreached === undefined;
  }

  #use(peer: bigint): Call {
    const { node } = this.#context;
    const { watch, current: record, isOutdated, rivalry } = this.#view;
    if (record === undefined || record.holder?.id === peer || !this.#mayWrite) return undefined;
    if (this.#heldId !== undefined)
      return this.#due.write ? this.#write(record, this.#asHolder(record)) : undefined;
    if (isOutdated) return undefined;
    if (watch.isAway)
      return this.#isLeaving || (rivalry ?? this.#view.obstacleToTaking(record)) !== undefined
        ? undefined
        : this.#take(record);
    const hasAll = watch.acknowledged >= Math.min(this.#aloneThrough, node.log.last);
    if (this.#mayHold && (hasAll || this.#followsPeer)) return this.#giveBack(record, peer);
    return this.#due.write ? this.#write(record, record.holder) : undefined;
  }

  #asHolder({ holder }: WitnessRecord): Holder {
    const { node, clock } = this.#context;
    return holder ?? { id: node.id, sinceMs: Math.floor(clock.wallMs()) };
  }

  /** Rule 5. */
  async #take(record: WitnessRecord): Promise<void> {
    const { logger, lifecycle } = this.#context;
    const { client, watch, peer = 0n } = this.#view;
    if (record.holder !== undefined) coverageMark('witness: a member takes a record that names it');
    this.#takenFrom = client.seen?.version;
    const isTaken = await this.#write(record, this.#asHolder(record));
    if (!isTaken || !lifecycle.isRunning) return;
    this.#heldId = record.registration.id;
    logger.warn('witness: took the record, and goes on alone', { 'remote-peer-id': hex64(peer) });
    if (watch.isAway) this.#campaign();
  }

  #campaign(): void {
    const { node, clock } = this.#context;
    node.beginTurn(clock.nowMs());
    node.campaign();
    this.#parts.log.driver.pump();
  }

  /** Rule 6. This write also keeps an earlier one to take the record from being applied. */
  async #giveBack(record: WitnessRecord, peer: bigint): Promise<void> {
    if (await this.#write(record, undefined))
      this.#context.logger.info('witness: gave the record back', { 'remote-peer-id': hex64(peer) });
  }

  /** Rule 3. Each registration gets one write, so a record that has been deleted is never created again. */
  #register(peer: bigint): Call {
    const { node, history } = this.#context;
    const { client, watch, registration, facts, recordProblem, isShared } = this.#view;
    const mayOverwrite = recordProblem === undefined && (!facts.isCopy || client.seen?.record === undefined);
    if (!node.isLeader || this.#heldId !== undefined || !mayOverwrite || !this.#needsRecord) return undefined;
    if (
      registration !== undefined &&
      registration.id === this.#appended?.id &&
      node.term === this.#appended.term
    ) {
      // Not counting alone, this leader commits the entry only with the peer's acknowledgement.
      if (node.log.committed < registration.index) return undefined;
      this.#appended = undefined;
      facts.update({ directory: this.#parts.access.directory });
      const floor = { index: registration.index, term: node.term, revision: this.#context.kv.revision };
      return this.#write(
        { history: history.current?.id ?? '', registration, holder: undefined, floor },
        undefined,
      );
    }
    if (!isShared || watch.isOutOfStep || this.#isLeaving || node.obstacle('change') !== undefined)
      return undefined;
    const id = client.randomId();
    const data = encodeRegistration({ id, pair: [node.id, peer] });
    if (node.propose([{ type: EntryType.EntryNormal, data }]).kind !== 'appended') return undefined;
    this.#appended = { id, term: node.term };
    this.#parts.log.driver.pump();
    return undefined;
  }

  /** Raises the floor beyond the change that ended the pair, so that an old disk image of either member cannot take the record. */
  #seal(): Call {
    const { client, registrations } = this.#view;
    const record = client.seen?.record;
    if (!this.#context.node.isLeader || record === undefined || !this.#mayWrite) return undefined;
    if (record.floor.index >= registrations.endedIndex) return undefined;
    return client.isStale ? client.read() : this.#write(record, record.holder);
  }

  async #write(record: WitnessRecord, holder: Holder | undefined): Promise<boolean> {
    const addresses = this.#context.cluster.votingMembers().map(({ peerURLs }) => survivorHash(peerURLs));
    const floor = this.#floorOver(record);
    const counter = Math.max(record.counter ?? 0, this.#view.facts.newest?.counter ?? 0) + 1;
    const isWritten = await this.#view.client.write({ ...record, holder, floor, counter, addresses });
    if (isWritten) this.#due.write = this.#due.read = false;
    return isWritten;
  }

  /** Rule 7. An applied position is committed, so the log of every member that may take the record reaches it. */
  #floorOver({ floor }: WitnessRecord): Floor {
    const { appliedIndex: index, appliedTerm: term } = this.#parts.log.loop;
    return index > floor.index ? { index, term, revision: this.#context.kv.revision } : floor;
  }
}
