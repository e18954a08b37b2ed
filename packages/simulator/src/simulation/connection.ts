// A client's connection to one process. Calls arrive in order and enter at the router, as those from a socket do.
import { EtcdError, GrpcCode } from '@quorate/base';
import type { MethodInfo } from '@quorate/proto';
import { tryElsewhere } from '@quorate/server/internal';
import type { PeerInfo } from '@quorate/wire';
import type { Draw } from './draw.ts';
import { SimCall } from './sim-call.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

const connectionLost = new EtcdError(GrpcCode.Unavailable, 'transport is closing');

export interface CallOptions<Response> {
  readonly headers: Readonly<Record<string, string>>;
  /** World time. */
  readonly deadlineMs?: number | undefined;
  /** Runs just before the member sees the call. */
  arrived?(): void;
  /** Gets each response, or the error that ends the call. It is not called after `cancel`. */
  respond(outcome: Response | EtcdError): void;
}

export interface OpenCall<Request> {
  /** Sends a further message of a stream. */
  send(request: Request): void;
  /** Stops reading, until `drain`. */
  stall(): void;
  drain(): void;
  cancel(): void;
}

export class Connection {
  readonly node: SimNode;
  /** The member has sent a GOAWAY, so new calls need a new connection. */
  isDraining = false;
  readonly #world: World;
  readonly #peer: PeerInfo;
  readonly #draw: Draw;
  readonly #life: number;
  readonly #inFlight: (() => void)[] = [];
  readonly #calls = new Map<SimCall, (error: EtcdError) => void>();
  /** The calls that have had no response at all. */
  readonly #waiting = new Set<SimCall>();

  constructor(world: World, node: SimNode, peer: PeerInfo, draw: Draw) {
    this.node = node;
    this.#world = world;
    this.#peer = peer;
    this.#draw = draw;
    this.#life = node.clock.life;
    world.connections.add(this);
  }

  get isOpen(): boolean {
    return this.node.clock.life === this.#life && !this.node.disk.crashed;
  }

  /** The paths of the calls whose client still waits for a first response. */
  get waiting(): string[] {
    return [...this.#waiting].map(({ path }) => path);
  }

  open<Request, Response>(
    method: MethodInfo<Request, Response>,
    request: Request,
    options: CallOptions<Response>,
  ): OpenCall<Request> {
    const { clock } = this.node;
    const { path } = method;
    const call = new SimCall({
      path,
      peer: this.#peer,
      headers: options.headers,
      deadlineMs: clock.localMs(options.deadlineMs ?? Number.POSITIVE_INFINITY),
      drainConnection: () => {
        this.isDraining = true;
      },
      defer: (run) => this.#transmit(run),
      respond: (outcome) => {
        if (!this.isOpen || !this.#calls.has(call)) return;
        this.#waiting.delete(call);
        if (call.isEnded) this.#calls.delete(call);
        if (!(outcome instanceof EtcdError)) options.respond(method.response.decode(outcome));
        // The dispatcher turns an exception into this code, and logs it to the timeline.
        else if (outcome.code === GrpcCode.Internal)
          this.#world.report('exception', `${path}: ${outcome.message}`);
        else options.respond(outcome);
      },
    });
    this.#calls.set(call, options.respond);
    this.#waiting.add(call);
    this.#transmit(() => {
      const route = this.node.router?.find(path);
      // A server that is closing refuses new streams, which gRPC clients may safely repeat.
      if (route === undefined) return call.fail(tryElsewhere.code, tryElsewhere.message);
      if (this.#world.settings.crowds && this.#draw.chance(0.05)) this.node.acceptCrowd();
      options.arrived?.();
      if (route.unary !== undefined) return route.unary(call, method.request.encode(request));
      route.stream?.(call);
      call.receive(method.request.encode(request));
    });
    return {
      send: (next) => this.#transmit(() => call.receive(method.request.encode(next))),
      stall: () => {
        call.isStalled = true;
      },
      drain: () =>
        this.#transmit(() => {
          if (!call.isStalled || call.isEnded || call.cancelled) return;
          call.isStalled = false;
          call.onDrain?.();
        }),
      cancel: () => {
        this.#waiting.delete(call);
        if (this.#calls.delete(call)) this.#transmit(() => call.cancel());
      },
    };
  }

  /** The client notices that the process is gone. */
  break(): void {
    for (const fail of this.#calls.values()) fail(connectionLost);
    this.#calls.clear();
  }

  /** Messages that are sent in quick succession arrive in one turn of the member's event loop. */
  #transmit(arrive: () => void): void {
    if (!this.isOpen || this.#inFlight.push(arrive) > 1) return;
    const read = (): void => {
      for (const next of this.#inFlight.splice(0)) next();
    };
    this.#world.onNode(this.node, read, this.#draw.chance(0.5) ? 0 : this.#draw.exponential(2));
  }
}
