// Keeps the log's record of the Go members' release current. Every Quorate member does this, because a Go member may be the leader.
import { AlarmAction, AlarmRequest } from '@quorate/proto';
import { recordHeader } from '../../state/membership/go-release.ts';
import type { MemberContext } from '../member-parts.ts';
import type { Submit } from './quota-alarm.ts';

type Context = Pick<
  MemberContext,
  'cluster' | 'transport' | 'goRelease' | 'logger' | 'settings' | 'isPassive'
>;

export class GoReleaseRecorder {
  readonly #context: Context;
  readonly #submit: Submit;
  #nextMs = 0;
  /** Whether the log may lack the record that this member's store has. */
  #isLocalOnly = false;

  constructor(context: Context, submit: Submit) {
    this.#context = context;
    this.#submit = submit;
  }

  tick(nowMs: number): void {
    if (nowMs < this.#nextMs) return;
    const { logger, settings, goRelease, isPassive } = this.#context;
    const changed = this.#releaseToRecord();
    if (isPassive()) {
      // A passive learner proposes nothing, so store the release locally. After a
      // restart, it replays its log before it hears from any Go member.
      if (changed !== undefined) goRelease.store(changed);
      this.#isLocalOnly = true;
      return;
    }
    const release = changed ?? (this.#isLocalOnly ? goRelease.recorded : undefined);
    if (release === undefined) return;
    this.#nextMs = Number.POSITIVE_INFINITY;
    const settled = (): void => {
      this.#nextMs = nowMs + settings.electionTimeoutMs;
    };
    const request = AlarmRequest.create({ action: AlarmAction.GET });
    this.#submit(
      { kind: 'alarm', request, raw: undefined, requester: recordHeader(release) },
      () => {
        this.#isLocalOnly = false;
        logger.info('recorded the release of the Go etcd members', { release: release || 'none' });
        settled();
      },
      settled,
    );
  }

  /** Undefined if the record is current, or if a peer that is not connected may still run the recorded release. */
  #releaseToRecord(): string | undefined {
    const { cluster, transport, goRelease } = this.#context;
    const { recorded } = goRelease;
    let found: string | undefined;
    for (const { id } of cluster.members()) {
      if (id === cluster.localId) continue;
      const software = transport.activeSinceMs(id) === undefined ? undefined : transport.softwareOf(id);
      if (software === undefined && recorded !== undefined) return undefined;
      if (software?.isOurs !== false) continue;
      if (software.version === recorded) return undefined;
      found ??= software.version;
    }
    return found ?? (recorded === undefined ? undefined : '');
  }
}
