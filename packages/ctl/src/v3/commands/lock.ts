/** lock and elect: hold a lock or lead an election until interrupted, or while a command runs. */
import { describeError, Election, type EtcdClient, Mutex, Session } from '@quorate/client';
import { bytesCodec, Claim } from '@quorate/client/internal';
import type { RangeResponse } from '@quorate/proto';
import { argumentBytes, bytesArgument } from '../../cli/argument-bytes.ts';
import { spawnable } from '../../cli/batch-file.ts';
import type { Invocation } from '../../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../../cli/exit.ts';
import { deafToHangups } from '../../cli/hangup.ts';
import { fired, interruption, secondInterruption } from '../../cli/interruption.ts';
import { endProcessTree } from '../../cli/process-tree.ts';
import { CommandContext } from '../context.ts';
import { explainError } from '../explain-error.ts';

async function failing<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    throw error instanceof ExitError ? error : new ExitError(ExitCode.Error, explainError(error));
  }
}

export async function lock(invocation: Invocation): Promise<void> {
  const { args, flags } = invocation;
  const [name, ...command] = args;
  if (name === undefined) {
    throw badArgs('lock takes a lock name argument and an optional command to execute');
  }
  const context = new CommandContext(invocation);
  const client = await context.client();
  await failing(holdLock(context, client, argumentBytes(name), command, flags.int('ttl')));
}

async function holdLock(
  context: CommandContext,
  client: EtcdClient,
  name: Uint8Array,
  command: readonly string[],
  ttlSeconds: number,
): Promise<void> {
  const signal = interruption();
  const session = await Session.open(client, ttlSeconds);
  const mutex = new Mutex(session, name);
  await mutex.lock(signal);
  const key = mutex.key as Uint8Array;
  const { held, claim } = await monitor(session, key);
  if (command.length === 0) {
    context.printer.get(held);
    await Promise.race([fired(signal), claim.ended]);
    if (claim.signal.aborted) throw new ExitError(ExitCode.Error, 'session expired');
    return mutex.unlock();
  }
  const env = { ETCD_LOCK_KEY: bytesArgument(key), ETCD_LOCK_REV: String(mutex.header?.revision ?? 0) };
  const failure = await runCommand(command, env, Promise.race([claim.ended, secondInterruption()])).catch(
    (error: unknown) => error,
  );
  if (!claim.held) throw lostLock(claim);
  if (failure === undefined) {
    // The watch may not have reported a loss yet.
    const last = await Promise.race([client.kv.get(key), claim.ended]);
    if (last?.lease !== claim.lease) throw lostLock(claim);
    return mutex.unlock();
  }
  // Unlock even if the command could not be started, because other clients are waiting for the lock.
  await mutex.unlock().catch(() => undefined);
  throw failure;
}

function lostLock({ signal }: Claim): ExitError {
  const watchError = (signal.reason as Error | undefined)?.cause;
  const cause =
    watchError === undefined
      ? 'its session expired or its key was deleted. A longer --ttl survives a longer outage'
      : `its key cannot be watched (${describeError(watchError)})`;
  const cure = 'Check how far the command got';
  return new ExitError(ExitCode.Error, `lost the lock while the command ran: ${cause}. ${cure}`);
}

/** Reads the key that the session has just acquired. The claim ends when that key or its lease is gone. */
async function monitor(session: Session, key: Uint8Array): Promise<{ held: RangeResponse; claim: Claim }> {
  const held = await session.client.kv.range({ key });
  if (held.kvs.length === 0) throw new ExitError(ExitCode.Error, 'lock lost on init');
  return { held, claim: new Claim(session, bytesCodec, key, held.header?.revision ?? 0) };
}

/** Runs a command until it exits, or ends it when `stop` resolves. Resolves with its error, if any. Rejects if it is refused. */
async function runCommand(
  command: readonly string[],
  env: Record<string, string>,
  stop: Promise<void>,
): Promise<ExitError | undefined> {
  const { file, args, spawn } = spawnable(deafToHangups(command));
  const child = spawn(file, args, {
    stdio: ['ignore', 'inherit', 'inherit'],
    env: { ...process.env, ...env },
  });
  const exited = new Promise<ExitError | undefined>((resolve) => {
    child.on('error', (error) => resolve(new ExitError(ExitCode.Error, error.message)));
    child.on('exit', (code, signal) => {
      if (code === 0) resolve(undefined);
      else if (code === null) resolve(new ExitError(ExitCode.Error, `signal: ${signal}`));
      else resolve(new ExitError(code, `exit status ${code}`));
    });
  });
  const isStopped = await Promise.race([exited.then(() => false), stop.then(() => true)]);
  if (!isStopped || child.pid === undefined) return exited;
  await endProcessTree(child.pid);
  return (await exited) ?? new ExitError(ExitCode.Error, 'context canceled');
}

export async function elect(invocation: Invocation): Promise<void> {
  const { args, flags } = invocation;
  const [name, proposal] = args;
  if (name === undefined || args.length > 2) {
    throw badArgs('elect takes one election name argument and an optional proposal argument');
  }
  const listen = flags.bool('listen');
  if (proposal === undefined && !listen) throw badArgs('no proposal argument but -l not set');
  if (proposal !== undefined && listen) throw badArgs('proposal given but -l is set');
  const context = new CommandContext(invocation);
  const client = await context.client();
  if (proposal === undefined) await failing(observe(context, client, argumentBytes(name)));
  else await failing(campaign(context, client, argumentBytes(name), argumentBytes(proposal)));
}

async function observe(context: CommandContext, client: EtcdClient, name: Uint8Array): Promise<void> {
  const signal = interruption();
  const session = await Session.open(client);
  await new Election(session, name).observe((response) => context.printer.get(response), signal);
  session.orphan();
}

async function campaign(
  context: CommandContext,
  client: EtcdClient,
  name: Uint8Array,
  proposal: Uint8Array,
): Promise<void> {
  const signal = interruption();
  const session = await Session.open(client);
  const election = new Election(session, name);
  await election.campaign(proposal, signal);
  const { held, claim } = await monitor(session, election.key as Uint8Array);
  context.printer.get(held);
  await Promise.race([fired(signal), claim.ended]);
  if (claim.signal.aborted) throw new ExitError(ExitCode.Error, 'elect: session expired');
  await election.resign();
}
