// Where Quorate's frames differ from Go etcd's on purpose. docs/reference/COMPATIBILITY.md has the summary for users.
import type { CallName } from './calls.ts';

interface Difference {
  readonly calls: readonly CallName[];
  readonly onlyThroughProxy?: true;
  readonly reason: string;
  /** The part of both recordings that is not compared. */
  readonly ignored: RegExp;
}

export const DIFFERENCES: readonly Difference[] = [
  {
    calls: ['get with a parameter'],
    reason: "grpc-go turns a parameter into a subtype. Quorate repeats it, as Go etcd's usual TLS port does.",
    ignored: /[+;](?=charset)/g,
  },
  {
    calls: ['get with gzip that does not accept it'],
    reason: 'Quorate compresses only for a client that accepts it.',
    ignored: /\n {2}grpc-encoding: gzip/g,
  },
  {
    calls: ['truncated request'],
    reason: 'gRPC specifies Internal for a request that cannot be parsed, and grpc-go sends Unknown.',
    ignored: /(?<=grpc-status: )(2|13)$/gm,
  },
  {
    calls: ['undecodable request', 'watch with an undecodable request', 'malformed timeout'],
    reason: "The rest of Go's text comes from its parsers, and changes between releases.",
    ignored: /(?<=grpc-message: (grpc|malformed grpc-timeout): ).*/g,
  },
  {
    calls: ['watch past its deadline'],
    reason: "Go's status races with a reset. Quorate always sends the status.",
    ignored: /^RST_STREAM 8$|^HEADERS, END_STREAM\n.*grpc-status: 4\n.*RST_STREAM [08]$/gs,
  },
  {
    calls: ['snapshot'],
    reason: 'The files and their chunks have other sizes.',
    ignored: /\nDATA: (a message|16384 bytes of a message|the rest)/g,
  },
  {
    calls: ['oversized request'],
    onlyThroughProxy: true,
    reason: "Quorate's proxy does not read a request that is too large to forward.",
    ignored: /(?<=vs\. )\d+/g,
  },
];

/** Go's proxy fails these, or replaces their code with Unknown. Quorate's must respond as a Go member does. */
export const LOST_BY_GO_PROXY: readonly CallName[] = [
  // It sometimes drops one of the responses.
  'renewals',
  'failing get',
  'failing get with a subtype',
  'health check',
  'renewal that ends',
  'stream without messages',
  'streamed range',
  'failing streamed range',
  // Go's proxy sometimes reports the cancellation of its own request instead of the deadline.
  'watch past its deadline',
];
