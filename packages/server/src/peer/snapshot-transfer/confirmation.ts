// Proves that a download of the store goes to a member. Its request carries a random ticket, and the source asks the process at
// that member's registered peer URL whether the ticket is its own.
import { randomUUID } from 'node:crypto';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import type { PeerHttpClient } from '../http/client.ts';
import { headerText } from '../http/headers.ts';
import { TICKET_PATH } from '../http/paths.ts';
import { fail, noContent } from '../http/respond.ts';
import { CLUSTER_QUESTION_TIMEOUT_MS } from '../limits.ts';

export const TICKET_HEADER = 'x-quorate-ticket';

/** The tickets of this process's downloads. */
export class DownloadTickets {
  readonly #unused = new Set<string>();

  async during<T>(download: (ticket: string) => Promise<T>): Promise<T> {
    const ticket = randomUUID();
    this.#unused.add(ticket);
    return download(ticket).finally(() => this.#unused.delete(ticket));
  }

  /** Confirms each ticket once. @returns false if the request is for another path */
  serve(request: HttpRequest, response: HttpResponse): boolean {
    if (request.url !== TICKET_PATH) return false;
    request.resume();
    if (this.#unused.delete(headerText(request.headers, TICKET_HEADER))) noContent(response);
    else fail(response, 403, 'unknown ticket');
    return true;
  }
}

/** Whether the process at one of a member's peer URLs has asked for this download. Never rejects. */
export function confirmsDownload(
  client: PeerHttpClient,
  urls: readonly string[],
  ticket: string,
): Promise<boolean> {
  const confirms = async (url: string): Promise<boolean> => {
    const request = { method: 'GET', url, timeoutMs: CLUSTER_QUESTION_TIMEOUT_MS } as const;
    const { status } = await client.fetch({
      ...request,
      path: TICKET_PATH,
      headers: { [TICKET_HEADER]: ticket },
    });
    if (status === 204) return true;
    // A member of Quorate 0.10 has no tickets, and responds with 503 while it resyncs. It can only confirm that it is downloading.
    const state = status === 503 ? await client.fetch({ ...request, path: '/readyz' }) : undefined;
    return state?.body.includes('lifecycle: resyncing: fetching the store') || Promise.reject();
  };
  return Promise.any(urls.map(confirms)).catch(() => false);
}
