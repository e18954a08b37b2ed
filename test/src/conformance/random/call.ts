// One call of any method, as it is sent to both members.
import { fromJson, type MethodInfo, toJson } from '@quorate/proto';

/** Ready to be sent to any server. */
export interface Call {
  readonly kind: 'call';
  readonly path: string;
  readonly request: unknown;
  readonly bytes: Uint8Array;
  readonly decode: (bytes: Uint8Array) => unknown;
  /** Whether the method streams in both directions. Here each direction carries one message. */
  readonly isStream: boolean;
  /** The same call of the JSON gateway. */
  readonly json: JsonCall;
}

export interface JsonCall {
  readonly path: string;
  readonly body: string;
  readonly decode: (answer: string) => unknown;
}

export const bytes = (text: string): Uint8Array => Buffer.from(text, 'latin1');

/** `leaveOut` removes the parts of a response that may differ. */
export function call<Request, Response>(
  method: MethodInfo<Request, Response>,
  given: Partial<Request>,
  leaveOut?: (request: Request, response: Response) => void,
): Call {
  const request = method.request.create(given);
  const cut = (response: Response): Response => {
    leaveOut?.(request, response);
    return response;
  };
  return {
    kind: 'call',
    path: method.path,
    request,
    bytes: method.request.encode(request),
    decode: (answer) => cut(method.response.decode(answer)),
    isStream: method.serverStreaming,
    json: {
      path: method.http[0] ?? '',
      body: toJson(method.request, request),
      decode: (answer) => {
        const response = fromJson(method.response, answer);
        // Clients read the names and forms that etcd writes.
        if (toJson(method.response, response) !== answer.trim()) return answer;
        return cut(response);
      },
    },
  };
}
