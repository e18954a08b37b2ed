// The v3 key-value service over gRPC (Quorate's client) and over the JSON gateway, with the same requests and responses.
import type { EtcdClient } from '@quorate/client';
import {
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  type PutRequest,
  type PutResponse,
  type RangeRequest,
  type RangeResponse,
  services,
  type TxnRequest,
  type TxnResponse,
} from '@quorate/proto';
import type { Deployment } from '../features/deployment.ts';
import { FrontEnd } from '../features/front-end.ts';

export interface V3Access {
  readonly name: string;
  put(request: PutRequest, timeoutMs: number): Promise<PutResponse>;
  range(request: RangeRequest, timeoutMs: number): Promise<RangeResponse>;
  deleteRange(request: DeleteRangeRequest, timeoutMs: number): Promise<DeleteRangeResponse>;
  txn(request: TxnRequest, timeoutMs: number): Promise<TxnResponse>;
  close(): void;
}

export class GrpcAccess implements V3Access {
  readonly name = 'grpc';
  readonly client: EtcdClient;

  constructor(deployment: Deployment, endpoints: readonly string[]) {
    this.client = deployment.client(endpoints, 1000);
  }

  put(request: PutRequest, timeoutMs: number): Promise<PutResponse> {
    return this.client.kv.put(request.key, request.value, { lease: request.lease }, { timeoutMs });
  }

  range(request: RangeRequest, timeoutMs: number): Promise<RangeResponse> {
    return this.client.kv.range(request, { timeoutMs });
  }

  deleteRange(request: DeleteRangeRequest, timeoutMs: number): Promise<DeleteRangeResponse> {
    return this.client.kv.deleteRange(request, { timeoutMs });
  }

  txn(request: TxnRequest, timeoutMs: number): Promise<TxnResponse> {
    return this.client.kv.txn(request, { timeoutMs });
  }

  close(): void {
    this.client.close();
  }
}

export class GatewayAccess implements V3Access {
  readonly name = 'gateway';
  readonly #front: FrontEnd;

  constructor(deployment: Deployment, url: string) {
    this.#front = new FrontEnd('gateway', url, deployment);
  }

  put(request: PutRequest, timeoutMs: number): Promise<PutResponse> {
    return this.#front.call(services.KV.Put, request, timeoutMs);
  }

  range(request: RangeRequest, timeoutMs: number): Promise<RangeResponse> {
    return this.#front.call(services.KV.Range, request, timeoutMs);
  }

  deleteRange(request: DeleteRangeRequest, timeoutMs: number): Promise<DeleteRangeResponse> {
    return this.#front.call(services.KV.DeleteRange, request, timeoutMs);
  }

  txn(request: TxnRequest, timeoutMs: number): Promise<TxnResponse> {
    return this.#front.call(services.KV.Txn, request, timeoutMs);
  }

  close(): void {
    this.#front.close();
  }
}
