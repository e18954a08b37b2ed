// What fails a test file even though its own assertions hold: a member has logged a bug, or has hung.
import { readlinkSync } from 'node:fs';
import { connect } from 'node:net';

/** A request's internal error, a crash that is not the environment's fault, and a thread that spins. */
const BUG = /please report this bug|unexpected failure/;
const LOOPBACK_PEER_URL = /.*--listen-peer-urls[ =]https?:\/\/(127\.[\d.]+):(\d+)/;

/** The first line in which a program has logged a bug of its own, other than the expected one. */
export function reportedBug(output: string, expected?: RegExp): string | undefined {
  return BUG.test(output)
    ? output.split('\n').find((line) => BUG.test(line) && !expected?.test(line))
    : undefined;
}

/** Whether a member ignores its peer port, which it serves with or without a quorum. False if it has none within reach. */
export async function isHung(pid: number, commandLine: string, timeoutMs: number): Promise<boolean> {
  const [, host, port] = LOOPBACK_PEER_URL.exec(commandLine) ?? [];
  if (host === undefined || networkOf(pid) !== networkOf(process.pid)) return false;
  return ignoresRequest(host, Number(port), timeoutMs);
}

/** Any response or disconnection, such as that of a TLS port, shows that the server's event loop runs. */
export function ignoresRequest(host: string, port: number, timeoutMs: number): Promise<boolean> {
  const socket = connect(port, host);
  return new Promise<boolean>((resolve) => {
    for (const event of ['data', 'error', 'close']) socket.on(event, () => resolve(false));
    socket.setTimeout(timeoutMs, () => resolve(true));
    socket.write('not HTTP\r\n\r\n');
  }).finally(() => socket.destroy());
}

function networkOf(pid: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`);
  } catch {
    return undefined;
  }
}
