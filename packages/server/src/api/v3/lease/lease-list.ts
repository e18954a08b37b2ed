// Responds to LeaseLeases. Millions of leases are listed in time slices, and one list at a time: calls that arrive meanwhile
// share the next one.
import { countRefusal } from '@quorate/base';
import { LeaseLeasesResponse } from '@quorate/proto';
import { messageLength, type UnaryCall } from '@quorate/wire';
import type { V3Context } from '../context.ts';
import { responseBufferFull } from '../response-memory/response-memory.ts';
import type { SlicedTask } from '../sliced-work.ts';

export class LeaseList implements SlicedTask {
  readonly #context: V3Context<'lease' | 'revision'>;
  /** The waiting calls in order of arrival. The list that is being built is for the first ones. */
  readonly #calls: UnaryCall[] = [];
  #steps: Generator<void, void> | undefined;

  constructor(context: V3Context<'lease' | 'revision'>) {
    this.#context = context;
  }

  respond(call: UnaryCall): void {
    this.#calls.push(call);
    if (this.#steps !== undefined) return;
    this.#steps = this.#serve();
    this.#context.slices.run(this);
  }

  step(): boolean {
    if (this.#steps?.next().done === true) this.#steps = undefined;
    return this.#steps !== undefined;
  }

  threw(thrown: unknown): void {
    this.#steps = undefined;
    for (const call of this.#calls.splice(0)) {
      const { code, message } = this.#context.internalErrors.ofHandler(call.path, thrown);
      call.fail(code, message);
    }
  }

  *#serve(): Generator<void, void> {
    const { member, headers, answers } = this.#context;
    while (this.#calls.length > 0) {
      const served = this.#calls.length;
      const parts = [headers.field(member.revision())];
      for (const ids of member.lease.leasesInSteps()) {
        if (parts.length > 1) yield;
        parts.push(
          LeaseLeasesResponse.encode(LeaseLeasesResponse.create({ leases: ids.map((ID) => ({ ID })) })),
        );
      }
      for (const call of this.#calls.splice(0, served)) {
        if (answers.hasRoomFor(messageLength(parts))) answers.reply(call, parts);
        else {
          countRefusal('response-buffer');
          call.fail(responseBufferFull.code, responseBufferFull.message);
        }
      }
    }
  }
}
