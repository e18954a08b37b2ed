// @grpc/grpc-js, which npm's etcd3 uses, connected to one member.
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { type MethodInfo, services, WatchCreateRequest, WatchRequest } from '@quorate/proto';
import type { TestMember } from '../../../harness/cluster.ts';
import { projectRoot } from '../../../harness/process.ts';

/** Installed by `npm ci` in test/peers/node. */
export const GRPC_JS = join(projectRoot, 'test/peers/node/node_modules/@grpc/grpc-js');

type Status = Error & { readonly code: number; readonly details: string };
type Pass = (bytes: Buffer) => Buffer;

interface Metadata {
  set(name: string, value: string): void;
}

interface Channel {
  makeUnaryRequest(
    ...args: [string, Pass, Pass, Buffer, Metadata, (error: Status | null, response: Buffer) => void]
  ): void;
  makeBidiStreamRequest(...args: [string, Pass, Pass, Metadata]): Duplex;
}

interface GrpcJs {
  readonly Client: new (address: string, credentials: unknown) => Channel;
  readonly Metadata: new () => Metadata;
  readonly credentials: { createInsecure(): unknown };
}

const pass: Pass = (bytes) => bytes;

export class GrpcJsCaller {
  readonly #channel: Channel;
  readonly #metadata: Metadata;

  constructor({ clientPort }: TestMember) {
    const grpc: GrpcJs = createRequire(import.meta.url)(GRPC_JS);
    this.#channel = new grpc.Client(`127.0.0.1:${clientPort}`, grpc.credentials.createInsecure());
    this.#metadata = new grpc.Metadata();
  }

  async logIn(name: string, password: string): Promise<void> {
    const { token } = await this.call(services.Auth.Authenticate, { name, password });
    this.#metadata.set('token', token);
  }

  /** Rejects with an error that has the status in `code` and `details`. */
  call<Request, Response>(method: MethodInfo<Request, Response>, init: Partial<Request>): Promise<Response> {
    const bytes = Buffer.from(method.request.encode(method.request.create(init)));
    return new Promise((resolve, reject) =>
      this.#channel.makeUnaryRequest(method.path, pass, pass, bytes, this.#metadata, (error, response) =>
        error === null ? resolve(method.response.decode(response)) : reject(error),
      ),
    );
  }

  /** Resolves once the watch exists. `changed` resolves at its first event, and rejects if it ends before. */
  async watch(key: Uint8Array): Promise<{ readonly changed: Promise<unknown> }> {
    const stream = this.#channel.makeBidiStreamRequest(services.Watch.Watch.path, pass, pass, this.#metadata);
    const request = WatchRequest.create({ createRequest: WatchCreateRequest.create({ key }) });
    stream.write(Buffer.from(WatchRequest.encode(request)));
    await once(stream, 'data');
    // The member is restarted later.
    stream.on('error', () => {});
    return { changed: once(stream, 'data') };
  }
}
