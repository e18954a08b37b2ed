/** The lease service. */

import { errors } from '@quorate/base';
import {
  LeaseGrantRequest,
  type LeaseGrantResponse,
  LeaseKeepAliveRequest,
  LeaseKeepAliveResponse,
  LeaseLeasesRequest,
  type LeaseLeasesResponse,
  LeaseRevokeRequest,
  type LeaseRevokeResponse,
  LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
  services,
  wrongType,
} from '@quorate/proto';
import { GrpcError } from '@quorate/wire';
import { numberOption } from '../common/ignored-options.ts';
import type { Caller, CallSettings } from './caller.ts';
import { type KeepAliveOptions, LeaseKeeper } from './lease-keeper.ts';
import { NotAppliedError } from './request-error.ts';

const { Lease: Service } = services;

export class Leases {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** Grants a lease; ID 0 lets the server choose. */
  grant(ttlSeconds: number, ID = 0n, settings?: CallSettings): Promise<LeaseGrantResponse> {
    const request = LeaseGrantRequest.create({ TTL: ttlSeconds, ID });
    return this.#caller.unary(Service.LeaseGrant, request, settings);
  }

  /** Ends a lease and deletes its keys. */
  revoke(ID: bigint, settings?: CallSettings): Promise<LeaseRevokeResponse> {
    return this.#caller.unary(Service.LeaseRevoke, LeaseRevokeRequest.create({ ID }), settings);
  }

  /** Returns the remaining TTL of a lease. `TTL` is -1 if the lease does not exist. */
  timeToLive(ID: bigint, keys = false, settings?: CallSettings): Promise<LeaseTimeToLiveResponse> {
    const request = LeaseTimeToLiveRequest.create({ ID, keys });
    return this.#caller.unary(Service.LeaseTimeToLive, request, settings);
  }

  list(settings?: CallSettings): Promise<LeaseLeasesResponse> {
    return this.#caller.unary(Service.LeaseLeases, LeaseLeasesRequest.create(), settings);
  }

  /** Renews a lease once. Throws "requested lease not found" if it is gone. */
  async keepAliveOnce(ID: bigint, settings?: CallSettings): Promise<LeaseKeepAliveResponse> {
    const request = LeaseKeepAliveRequest.encode(LeaseKeepAliveRequest.create({ ID }));
    const answers = this.#caller.read(Service.LeaseKeepAlive, request, {
      requireLeader: true,
      ...settings,
      timeoutMs: numberOption('timeoutMs', settings?.timeoutMs) ?? this.#caller.defaultTimeoutMs,
    });
    for await (const message of answers) {
      const response = LeaseKeepAliveResponse.decode(message);
      if (response.TTL <= 0)
        throw new NotAppliedError(new GrpcError(errors.leaseNotFound.code, errors.leaseNotFound.message));
      return response;
    }
    throw new GrpcError(errors.stopped.code, 'the server closed the keep-alive stream without a response');
  }

  /** Renews a lease until stopped or until it is gone. */
  keepAlive(ID: bigint, options: KeepAliveOptions): LeaseKeeper {
    if (typeof ID !== 'bigint') throw wrongType('ID', 'a bigint', ID);
    return new LeaseKeeper(this.#caller, ID, options);
  }
}
