/** The cluster and the prefix that export, apply and undo work on. */
import type { Bytes } from '@quorate/admin';
import { argumentBytes } from '../cli/argument-bytes.ts';
import { badArgs } from '../cli/exit.ts';
import type { CommandContext } from '../v3/context.ts';
import { GrpcKeySpace, toBytes } from './grpc-key-space.ts';

export async function openKeySpace(context: CommandContext): Promise<GrpcKeySpace> {
  return new GrpcKeySpace(await context.client(), context.limited);
}

export function prefixOf({ args }: CommandContext, command: string): Bytes {
  if (args.length !== 1) throw badArgs(`${command} needs one key prefix; "" stands for all keys`);
  return toBytes(argumentBytes(args[0] as string));
}
