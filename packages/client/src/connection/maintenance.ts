/** The maintenance service. Calls that concern one member take that member's endpoint. */
import {
  AlarmAction,
  AlarmRequest,
  type AlarmResponse,
  DefragmentRequest,
  type DefragmentResponse,
  DowngradeRequest,
  type DowngradeResponse,
  HashKVRequest,
  type HashKVResponse,
  HashRequest,
  type HashResponse,
  MoveLeaderRequest,
  type MoveLeaderResponse,
  SnapshotRequest,
  SnapshotResponse,
  SpaceRequest,
  type SpaceResponse,
  StatusRequest,
  type StatusResponse,
  services,
  type TopResponse,
} from '@quorate/proto';
import type { Caller, CallSettings } from './caller.ts';

const { Maintenance: Service } = services;

export class Maintenance {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  alarmList(settings?: CallSettings): Promise<AlarmResponse> {
    const request = AlarmRequest.create({ action: AlarmAction.GET });
    return this.#caller.unary(Service.Alarm, request, settings);
  }

  /** Clears one member's alarm; without a member and kind, every alarm, one after the other. */
  async alarmDisarm(request: Partial<AlarmRequest> = {}, settings?: CallSettings): Promise<AlarmResponse> {
    if ((request.memberID ?? 0n) !== 0n || (request.alarm ?? 0) !== 0) {
      return this.#caller.unary(
        Service.Alarm,
        AlarmRequest.create({ ...request, action: AlarmAction.DEACTIVATE }),
        settings,
      );
    }
    const active = await this.alarmList(settings);
    const cleared: AlarmResponse = { header: undefined, alarms: [] };
    for (const { memberID, alarm } of active.alarms) {
      cleared.alarms.push(...(await this.alarmDisarm({ memberID, alarm }, settings)).alarms);
    }
    return cleared;
  }

  status(endpoint: string, settings?: CallSettings): Promise<StatusResponse> {
    return this.#caller.unaryAt(endpoint, Service.Status, StatusRequest.create(), settings);
  }

  defragment(endpoint: string, settings?: CallSettings): Promise<DefragmentResponse> {
    return this.#caller.unaryAt(endpoint, Service.Defragment, DefragmentRequest.create(), settings);
  }

  hash(endpoint: string, settings?: CallSettings): Promise<HashResponse> {
    return this.#caller.unaryAt(endpoint, Service.Hash, HashRequest.create(), settings);
  }

  /** Hash of the history up to a revision; 0: all of it. */
  hashKv(endpoint: string, revision: number, settings?: CallSettings): Promise<HashKVResponse> {
    return this.#caller.unaryAt(endpoint, Service.HashKV, HashKVRequest.create({ revision }), settings);
  }

  /** The member's requests of the last minute, its watchers and its leases. Quorate only. */
  top(endpoint: string, settings?: CallSettings): Promise<TopResponse> {
    return this.#caller.unaryAt(endpoint, services.Activity.Top, {}, settings);
  }

  /** The size of the keys and their history by prefix. It scans the member's whole store. Quorate only. */
  space(
    endpoint: string,
    request: Partial<SpaceRequest> = {},
    settings?: CallSettings,
  ): Promise<SpaceResponse> {
    return this.#caller.unaryAt(endpoint, services.Activity.Space, SpaceRequest.create(request), settings);
  }

  /** Must be sent to the leader. */
  moveLeader(targetID: bigint, settings?: CallSettings): Promise<MoveLeaderResponse> {
    return this.#caller.unary(Service.MoveLeader, MoveLeaderRequest.create({ targetID }), settings);
  }

  downgrade(request: Partial<DowngradeRequest>, settings?: CallSettings): Promise<DowngradeResponse> {
    return this.#caller.unary(Service.Downgrade, DowngradeRequest.create(request), settings);
  }

  /**
   * The pieces of a member's database; the last is the SHA-256 of all before it. A Quorate member refuses unless they have every
   * acknowledged write. The metadata `consistency: 's'` rescues its data without a quorum.
   */
  async *snapshot(settings?: CallSettings): AsyncGenerator<SnapshotResponse> {
    const request = SnapshotRequest.encode(SnapshotRequest.create());
    for await (const message of this.#caller.read(Service.Snapshot, request, settings)) {
      yield SnapshotResponse.decode(message);
    }
  }
}
