// Assembles the path of an entry: from Raft to the WAL, through the apply loop to the state machine, and into snapshots.

import { FatalError } from '@quorate/base';
import type { ConfState, Entry } from '@quorate/raft';
import type { Ticket } from '../admission/ticket.ts';
import { MAX_UNCOMMITTED_BYTES } from '../limits.ts';
import type { MemberContext } from '../member-parts.ts';
import { ApplyLoop, changesMembership } from './apply-loop.ts';
import { ApplyPrefetch } from './apply-prefetch.ts';
import { LogDriver, type LogDriverHooks } from './log-driver.ts';
import { SnapshotKeeper } from './snapshot-keeper.ts';
import { type MembershipListener, StateMachine, type StateMachineHooks } from './state-machine.ts';

/** What the log needs from the rest of the member. */
export interface LogHooks
  extends Omit<LogDriverHooks, 'committed' | 'snapshot'>,
    Pick<StateMachineHooks, 'termBegan' | 'takeForwarded' | 'quotaExceeded' | 'requestSpace'> {
  readonly membership: MembershipListener;
  /** The local proposal that an entry holds. */
  takeProposal(entry: Entry): Ticket | undefined;
  confState(state: ConfState): void;
  /** A slice of entries was applied. */
  applied(): void;
}

export interface Log {
  readonly driver: LogDriver;
  readonly loop: ApplyLoop;
  readonly snapshots: SnapshotKeeper;
}

export function assembleLog(context: MemberContext, hooks: LogHooks): Log {
  const { node, counters, observer } = context;
  const snapshots: SnapshotKeeper = new SnapshotKeeper({
    ...context,
    record: async (mark) => {
      await context.history.saveTerms();
      const witness = context.witness();
      if (witness !== undefined) await witness.saveRegistration();
      return new Promise((resolve) => driver.recordSnapshot(mark, resolve));
    },
    confState: node.confState,
    onSaved: (durationMs) => {
      counters.snapshotsSaved++;
      observer.snapshotSaved(durationMs);
    },
    onError: hooks.failed,
  });
  const loop = createApplyLoop(context, hooks, snapshots);
  const driver = new LogDriver({
    ...context,
    hooks: {
      ...hooks,
      committed: (entries) => {
        counters.proposalsCommitted = (entries[entries.length - 1] as Entry).index;
        loop.push(entries);
        // Apply a committed membership change without waiting for a time slice, because the member cannot campaign until then.
        if (!loop.isIdle && changesMembership(entries)) loop.drain();
      },
      snapshot: (snapshot, done) => snapshots.saveReceived(snapshot, loop.appliedIndex, done),
    },
  });
  return { driver, loop, snapshots };
}

function createApplyLoop(context: MemberContext, hooks: LogHooks, snapshots: SnapshotKeeper): ApplyLoop {
  const { node, clock, kv, backend, entryPasswords, counters, observer, settings, logger } = context;
  const machine = new StateMachine({
    ...context,
    listener: hooks.membership,
    hooks: {
      ...hooks,
      applyConfChange: (index, change) => node.appliedChange(index, change),
      voters: () => snapshots.confState.voters,
      confState: (state) => {
        hooks.confState(state);
        snapshots.noteConfState(state);
      },
      prefetch: (op, index, wantResult) => prefetch?.begin(op, index, wantResult),
      onCold: (fetch) => loop.onCold(fetch),
      nowWallMs: () => clock.wallMs(),
    },
  });
  const loop: ApplyLoop = new ApplyLoop(
    clock,
    {
      apply: (entry) => {
        snapshots.noteEntry(entry.data.length);
        context.history.applying(entry);
        return machine.apply(entry, hooks.takeProposal(entry));
      },
      applied: (entry) => {
        context.digests.applied(entry.index);
        context.witness()?.applied(entry);
        context.onApplied?.(entry, entry.index < kv.consistentIndex ? 0 : kv.revision);
      },
      failed: (error) => {
        // A half-applied entry must not reach the disk together with its consistent index.
        backend.abandon();
        if (!(error instanceof FatalError)) throw error;
        // A member without its files stays open, so its halt does not stop the loop.
        loop.stop();
        hooks.failed(error);
      },
      prepare: ({ data, index }) => index <= kv.consistentIndex || entryPasswords.prepare(data, index),
      isStoreBehind: () => backend.pendingBytes > MAX_UNCOMMITTED_BYTES || snapshots.isBehind,
      progressed: (entries, durationMs) => {
        node.applied(loop.appliedIndex);
        counters.proposalsApplied = loop.appliedIndex;
        observer.applied(durationMs, entries);
        if (durationMs > settings.warningApplyDurationMs) {
          counters.slowApplies++;
          logger.warn('apply request took too long', { took: `${durationMs.toFixed(1)}ms`, entries });
        }
        hooks.applied();
      },
    },
    context.snapshotIndex,
    context.snapshotTerm,
  );
  const prefetch: ApplyPrefetch | undefined =
    kv.prefetcher && new ApplyPrefetch(kv, kv.prefetcher, context.lessor, loop);
  return loop;
}
