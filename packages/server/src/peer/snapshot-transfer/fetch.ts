// Downloads a member's current state. The server side is in download.ts.
import { type Message, MessageType } from '@quorate/raft';
import type { PeerHttpClient } from '../http/client.ts';
import { type Identity, requestHeaders } from '../http/headers.ts';
import { SNAPSHOT_PATH } from '../http/paths.ts';
import { DIAL_TIMEOUT_MS, SNAPSHOT_ANSWER_TIMEOUT_MS, SNAPSHOT_STALL_MS } from '../limits.ts';
import { storeSnapshot } from './body.ts';
import { TICKET_HEADER } from './confirmation.ts';

/** Saves the key-value store of the member at `url` to a file. @returns the MsgSnap with the rest of the state */
export function fetchSnapshot(
  client: PeerHttpClient,
  identity: Identity,
  { url, ticket }: { readonly url: string; readonly ticket: string },
  path: string,
): Promise<Message> {
  return new Promise((resolve, reject) => {
    let hasResponse = false;
    const call = client.open(
      {
        method: 'GET',
        url,
        path: SNAPSHOT_PATH,
        headers: { ...requestHeaders(identity), [TICKET_HEADER]: ticket },
        timeoutMs: DIAL_TIMEOUT_MS + SNAPSHOT_ANSWER_TIMEOUT_MS,
      },
      {
        answered: (response) => {
          hasResponse = true;
          if (response.statusCode !== 200) {
            response.resume();
            const hint =
              response.statusCode === 403
                ? ', because it cannot confirm this member at its registered peer URL'
                : '';
            reject(new Error(`${url} did not provide a snapshot (status ${response.statusCode})${hint}`));
            return;
          }
          response.setTimeout(SNAPSHOT_STALL_MS, () => {
            call.destroy(new Error(`no progress within ${SNAPSHOT_STALL_MS} ms`));
          });
          storeSnapshot(response, path).then(({ message }) => {
            const index = message.snapshot?.metadata?.index ?? 0;
            if (message.type !== MessageType.MsgSnap || index === 0)
              reject(new Error('wrong raft message type'));
            else resolve(message);
          }, reject);
        },
        // After the headers, failures are reported through the body.
        failed: (error) => {
          if (!hasResponse) reject(error);
        },
      },
    );
    call.end();
  });
}
