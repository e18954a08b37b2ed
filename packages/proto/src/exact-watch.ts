import { ExactWatchRequest, ExactWatchResponse, services } from './gen/index.ts';
import type { MethodInfo } from './runtime/message-type.ts';

/** `services.Watch.Watch` with watch IDs as bigints, which are exact beyond 2^53. */
export const exactWatch: MethodInfo<ExactWatchRequest, ExactWatchResponse> = {
  ...services.Watch.Watch,
  request: ExactWatchRequest,
  response: ExactWatchResponse,
};
