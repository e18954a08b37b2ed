// The witness of a pair. Each member reaches the same objects through an S3 server of its own, so that it can be cut off alone.
import { MockS3 } from '../harness/mock-s3.ts';
import { recordIn } from '../harness/witness.ts';
import type { RobustMember } from './member.ts';

const ROUND_TRIP_MS = 50;

export class Bucket {
  readonly #objects = new Map<string, Uint8Array>();
  readonly #servers = new Map<string, MockS3>();
  readonly #outages = new Set<{ readonly server: MockS3; readonly kind: MockS3['outage'] }>();
  /** Hexadecimal, by name. */
  readonly #ids = new Map<string, string>();
  #endedRegistration: string | undefined;

  /** @param host the address at which the member reaches this process */
  async serve(name: string, host: string): Promise<MockS3> {
    const server = await MockS3.start(undefined, { host, objects: this.#objects });
    server.delayMs = ROUND_TRIP_MS;
    this.#servers.set(name, server);
    return server;
  }

  /** Whether the present pair has a record that nobody holds. */
  get isFree(): boolean {
    return this.#holder === 'nobody';
  }

  /** Whether the member must be able to go on without its peer. */
  isAvailableTo({ name }: RobustMember): boolean {
    const holder = this.#holder;
    const isReachable = this.#servers.get(name)?.outage === undefined;
    return isReachable && holder !== undefined && (holder === 'nobody' || holder === this.#ids.get(name));
  }

  /** Call it before a member is replaced, which ends the registration. */
  endRegistration(): void {
    this.#endedRegistration = recordIn(this.#objects)?.registration.id;
  }

  identify({ name }: RobustMember, id: bigint): void {
    this.#ids.set(name, id.toString(16));
  }

  /** Starts an outage. The returned function ends it. */
  cutOff({ name }: RobustMember, kind: MockS3['outage']): () => void {
    const outage = { server: this.#servers.get(name) as MockS3, kind };
    this.#outages.add(outage);
    outage.server.outage = kind;
    return () => {
      this.#outages.delete(outage);
      outage.server.outage = [...this.#outages].find(({ server }) => server === outage.server)?.kind;
    };
  }

  dispose(): void {
    for (const server of this.#servers.values()) server.stop();
  }

  /** Undefined while the present pair has no record. */
  get #holder(): string | undefined {
    const record = recordIn(this.#objects);
    if (record === undefined || record.registration.id === this.#endedRegistration) return undefined;
    return record.holder?.id ?? 'nobody';
  }
}
