import { GrpcCode } from '@quorate/base';
import { DecodeError } from '@quorate/proto';
import { GrpcError, type ServerStream } from '@quorate/wire';

/** The status for an error that a message caused. Any other error is a bug and is rethrown. */
export function statusOf(error: unknown): [code: number, message: string] {
  if (error instanceof GrpcError) return [error.code, error.message];
  if (error instanceof DecodeError)
    return [GrpcCode.Internal, `grpc: error unmarshalling request: ${error.message}`];
  if (error instanceof RangeError) return [GrpcCode.InvalidArgument, `grpcproxy: ${error.message}`];
  throw error;
}

/** A message handler that ends the call if the message is invalid. */
export function endOnError(
  call: Pick<ServerStream, 'end'>,
  handle: (message: Uint8Array) => void,
): (message: Uint8Array) => void {
  return (message) => {
    try {
      handle(message);
    } catch (error) {
      call.end(...statusOf(error));
    }
  };
}
