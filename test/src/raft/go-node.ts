// Nodes of go.etcd.io/raft, which run in the program test/peers/go/raftnode.
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { ConfChange, Entry, HardState, RaftMessage, SnapshotMetadata } from '@quorate/proto';
import { missing, tool } from '../harness/tools.ts';
import {
  ELECTION_TICKS,
  type Implementation,
  type Input,
  type Node,
  type Output,
  type Start,
} from './node.ts';

const PROGRAM = tool('raftnode');

export const skip = missing(PROGRAM);

interface Response {
  readonly writes?: { hardState?: string; snapshot?: string; entries?: string[] }[];
  readonly messages?: string[];
  readonly committed?: string[];
  readonly reads?: { index: number; context: string }[];
  readonly panic?: string;
}

const toText = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
const toBytes = (text: string): Buffer => Buffer.from(text, 'base64');
const toEntry = (text: string): Entry => Entry.decode(toBytes(text));

/** Runs `use` with a Go process of its own. Starting a node there replaces the previous one with that ID. */
export async function withGo<T>(use: (go: Implementation) => Promise<T>): Promise<T> {
  const child = spawn(PROGRAM, { stdio: ['pipe', 'pipe', 'inherit'], env: { GOMAXPROCS: '1' } });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const requests: string[] = [];

  function start(from: Start): Node {
    let unsent: object | undefined = encodeStart(from);
    return async (inputs) => {
      // The turns of one round share a system call.
      if (requests.length === 0) queueMicrotask(() => child.stdin.write(requests.splice(0).join('')));
      requests.push(
        `${JSON.stringify({ id: Number(from.id), start: unsent, inputs: inputs.map(encodeInput) })}\n`,
      );
      unsent = undefined;
      const line = await lines.next();
      if (line.done) throw new Error('the Go program exited');
      const response: Response = JSON.parse(line.value);
      if (response.panic !== undefined) throw new Error(`Go node ${from.id} panicked: ${response.panic}`);
      return decodeOutput(response);
    };
  }

  try {
    return await use({ name: 'Go', start });
  } finally {
    child.stdin.end();
  }
}

function encodeStart({ id: _, hardState, snapshot, entries, ...settings }: Start): object {
  return {
    ...settings,
    electionTicks: ELECTION_TICKS,
    hardState: toText(HardState.encode(hardState)),
    snapshot: toText(SnapshotMetadata.encode(snapshot)),
    entries: entries.map((entry) => toText(Entry.encode(entry))),
  };
}

function encodeInput(input: Input): object {
  const { kind } = input;
  switch (kind) {
    case 'receive':
      return { kind, data: toText(RaftMessage.encode(input.message)) };
    case 'propose':
      return { kind, data: toText(input.data) };
    case 'read':
      return { kind, data: toText(input.context) };
    case 'change':
    case 'applied':
      return { kind, data: input.change && toText(ConfChange.encode(input.change)) };
    case 'compact':
      return { kind, index: input.index, data: toText(SnapshotMetadata.encode(input.snapshot)) };
    default:
      return 'id' in input ? { ...input, id: Number(input.id) } : input;
  }
}

function decodeOutput({ writes = [], messages = [], committed = [], reads = [] }: Response): Output {
  return {
    writes: writes.map(({ hardState, snapshot, entries = [] }) => ({
      hardState: hardState === undefined ? undefined : HardState.decode(toBytes(hardState)),
      snapshot: snapshot === undefined ? undefined : SnapshotMetadata.decode(toBytes(snapshot)),
      entries: entries.map(toEntry),
    })),
    messages: messages.map((text) => RaftMessage.decode(toBytes(text))),
    committed: committed.map(toEntry),
    reads: reads.map(({ index, context }) => ({ index, context: toBytes(context) })),
  };
}
