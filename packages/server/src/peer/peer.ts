// The connections to one peer: two inbound streams, two outbound streams, and the pipeline for when no stream is up.
import { type Clock, hex64, Throttle } from '@quorate/base';
import { type Message, MessageType } from '@quorate/raft';
import type { Logger } from '../contracts/logger.ts';
import type { PeerHttpClient } from './http/client.ts';
import type { Identity } from './http/headers.ts';
import type { StreamKind } from './http/paths.ts';
import { UrlPicker } from './http/url-picker.ts';
import { REPORT_INTERVAL_MS, STREAM_TIMEOUT_MS } from './limits.ts';
import { PacketSizeCheck } from './packet-size-check.ts';
import { PeerCounters } from './peer-counters.ts';
import { PeerStatus } from './peer-status.ts';
import { Prober } from './prober.ts';
import { Pipeline } from './raft/pipeline.ts';
import { StreamReader } from './raft/stream-reader.ts';
import { type Outgoing, StreamWriter } from './raft/stream-writer.ts';
import type { RelayedWait } from './requests/relayed-wait.ts';

/** The events that a peer reports to the transport. */
export interface PeerHooks {
  deliver(message: Message): void;
  unreachable(id: bigint): void;
  /** The outbound message stream is established. */
  reachable(id: bigint): void;
  /** The peer's process has exited. */
  gone(id: bigint): void;
  /** Sends a MsgSnap together with the store. */
  sendSnapshot(peer: Peer, message: Message): void;
  /** Reports whether an append was sent or dropped. */
  appendSent(id: bigint, latencyMs: number, succeeded: boolean): void;
  /** The local member was removed from the cluster. */
  removed(): void;
}

/** Stream timeouts. Values below STREAM_TIMEOUT_MS have no effect. */
export interface StreamTimeouts {
  readonly readMs: number;
  readonly writeMs: number;
}

export interface PeerOptions {
  readonly id: bigint;
  readonly peerURLs: readonly string[];
  readonly identity: Identity;
  readonly client: PeerHttpClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly hooks: PeerHooks;
  readonly timeouts?: StreamTimeouts | undefined;
}

export class Peer {
  readonly id: bigint;
  readonly picker: UrlPicker;
  readonly status: PeerStatus;
  readonly prober: Prober;
  readonly #counters = new PeerCounters();
  readonly #hooks: PeerHooks;
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #fields: Readonly<Record<string, string>>;
  readonly #writers: Readonly<Record<StreamKind, StreamWriter>>;
  readonly #readers: Readonly<Record<StreamKind, StreamReader>>;
  readonly #packetSizes: PacketSizeCheck;
  readonly #pipeline: Pipeline;
  readonly #dropWarnings = new Throttle(REPORT_INTERVAL_MS);
  #polled: { readonly wait: RelayedWait | undefined; readonly activeSinceMs: number | undefined } | undefined;

  constructor(options: PeerOptions) {
    const { id, identity, client, clock, logger, hooks, timeouts } = options;
    this.id = id;
    this.#hooks = hooks;
    this.#logger = logger;
    this.#clock = clock;
    this.#fields = { 'local-member-id': hex64(identity.id), 'remote-peer-id': hex64(id) };
    this.picker = new UrlPicker(options.peerURLs);
    this.status = new PeerStatus(clock, logger, id);
    const { picker, status } = this;
    const writer = (kind: StreamKind): StreamWriter =>
      new StreamWriter(kind, clock, Math.max(timeouts?.writeMs ?? 0, STREAM_TIMEOUT_MS), {
        attached: () => {
          status.activate();
          logger.info('established TCP streaming connection with remote peer', {
            'stream-writer-type': streamName(kind),
            ...this.#fields,
          });
          this.#readers.msgapp.hurry();
          this.#readers.message.hurry();
          if (kind === 'message') hooks.reachable(id);
        },
        lost: (_kind, reason, dropped) => {
          logger.warn('lost TCP streaming connection with remote peer', {
            'stream-writer-type': streamName(kind),
            ...this.#fields,
            error: reason,
          });
          this.#counters.sendFailures++;
          if (dropped) hooks.unreachable(id);
        },
      });
    const reader = (kind: StreamKind): StreamReader =>
      new StreamReader({
        kind,
        identity,
        peerId: id,
        client,
        picker,
        status,
        clock,
        logger,
        timeoutMs: Math.max(timeouts?.readMs ?? 0, STREAM_TIMEOUT_MS),
        deliver: (message) => hooks.deliver(message),
        gone: () => hooks.gone(id),
        removed: () => hooks.removed(),
      });
    this.#writers = { msgapp: writer('msgapp'), message: writer('message') };
    this.#readers = { msgapp: reader('msgapp'), message: reader('message') };
    this.#pipeline = new Pipeline({
      identity,
      client,
      picker,
      clock,
      succeeded: (message, latencyMs) => {
        status.activate();
        if (message.type === MessageType.MsgApp) hooks.appendSent(id, latencyMs, true);
      },
      failed: (message, reason) => {
        // Leave the peer active if a stream is up: the POST may have started before that stream was established.
        const { msgapp, message: plain } = this.#writers;
        if (!msgapp.working && !plain.working) status.deactivate('post', reason);
        this.#counters.sendFailures++;
        if (message.type === MessageType.MsgApp) hooks.appendSent(id, 0, false);
        hooks.unreachable(id);
      },
      removed: () => hooks.removed(),
    });
    const measured = (rttMs: number): void => this.#counters.roundTrips.observeMs(rttMs);
    this.prober = new Prober({ peerId: id, client, picker, clock, logger, measured });
    this.#packetSizes = new PacketSizeCheck({ peerId: id, client, picker, logger });
  }

  /** The live counters. Per-connection totals are summed on each access. */
  noteWait(wait: RelayedWait | undefined): void {
    this.#polled = { wait, activeSinceMs: this.status.activeSinceMs };
  }

  /** What the peer was waiting for at the last poll, unless it has connected or disconnected since. */
  get wait(): RelayedWait | undefined {
    return this.#polled?.activeSinceMs === this.status.activeSinceMs ? this.#polled?.wait : undefined;
  }

  get counters(): PeerCounters {
    const counters = this.#counters;
    const [writers, readers] = [this.#writers, this.#readers];
    counters.bytesSent = writers.msgapp.bytesSent + writers.message.bytesSent + this.#pipeline.bytesSent;
    counters.bytesReceived = readers.msgapp.bytesReceived + readers.message.bytesReceived;
    counters.receiveFailures = readers.msgapp.failures + readers.message.failures;
    counters.disconnections = this.status.disconnections;
    counters.dropsLargePackets = this.#packetSizes.dropsLargePackets;
    return counters;
  }

  start(): void {
    this.#logger.info('connecting to a peer', { 'remote-peer-id': hex64(this.id) });
    this.#readers.msgapp.start();
    this.#readers.message.start();
  }

  stop(): void {
    this.#readers.msgapp.stop();
    this.#readers.message.stop();
    this.#writers.msgapp.stop();
    this.#writers.message.stop();
    this.#pipeline.stop();
    this.prober.stop();
    this.#packetSizes.stop();
    this.#logger.info('closed the connections to a peer', { 'remote-peer-id': hex64(this.id) });
  }

  update(peerURLs: readonly string[]): void {
    this.picker.update(peerURLs);
    this.#logger.info('changed the URLs of a peer', {
      'remote-peer-id': hex64(this.id),
      'updated-remote-peer-urls': peerURLs,
    });
  }

  get isPostingProposal(): boolean {
    return this.#pipeline.proposals > 0;
  }

  /** Sends on the append stream, the message stream or the pipeline, whichever is available first. */
  send(message: Message): void {
    if (message.type === MessageType.MsgSnap) {
      this.#hooks.sendSnapshot(this, message);
      return;
    }
    const { msgapp, message: plain } = this.#writers;
    const isAppend = message.type === MessageType.MsgApp;
    if (isAppend && msgapp.working) {
      if (!msgapp.send(message)) this.#dropped(message);
      else this.#hooks.appendSent(this.id, 0, true);
    } else if (plain.working) {
      if (!plain.send(message)) this.#dropped(message);
    } else if (!this.#pipeline.send(message)) this.#dropped(message);
  }

  /** Writes the queued messages at the end of the turn. */
  flushSoon(): void {
    this.#writers.msgapp.flushSoon();
    this.#writers.message.flushSoon();
  }

  /** Writes the queued messages now. */
  flush(): void {
    this.#writers.msgapp.flushNow();
    this.#writers.message.flushNow();
  }

  attach(kind: StreamKind, connection: Outgoing): void {
    this.#writers[kind].attach(connection);
  }

  sweep(nowMs: number): void {
    this.#readers.msgapp.sweep(nowMs);
    this.#readers.message.sweep(nowMs);
    this.#writers.msgapp.sweep(nowMs);
    this.#writers.message.sweep(nowMs);
    this.prober.sweep(nowMs);
    this.#packetSizes.sweep(nowMs, this.status.streamFailures + this.#counters.sendFailures);
  }

  #dropped(message: Message): void {
    this.#counters.sendFailures++;
    this.#hooks.unreachable(this.id);
    if (message.type === MessageType.MsgApp) this.#hooks.appendSent(this.id, 0, false);
    const nowMs = this.#clock.nowMs();
    if (this.status.activeSinceMs === undefined || !this.#dropWarnings.allows(nowMs)) return;
    this.#logger.warn('dropped internal Raft message since sending buffer is full (overloaded network)', {
      'message-type': message.type,
      ...this.#fields,
    });
  }
}

function streamName(kind: StreamKind): string {
  return kind === 'msgapp' ? 'stream MsgApp v2' : 'stream Message';
}
