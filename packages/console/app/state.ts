// State shared between components, and the location in the URL fragment.

import { type Bytes, escapeBytes, unescapeBytes } from '@quorate/admin';
import { useLayoutEffect, useState } from 'preact/hooks';
import { SEPARATORS, type Separator } from '../src/model/listing.ts';

export class Shared<T> {
  readonly #listeners = new Set<() => void>();
  #value: T;

  constructor(value: T) {
    this.#value = value;
  }

  get value(): T {
    return this.#value;
  }

  set(value: T): void {
    this.#value = value;
    for (const listener of this.#listeners) listener();
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}

export function useShared<T>(shared: Shared<T>): T {
  const [, setSeen] = useState(shared.value);
  useLayoutEffect(() => shared.subscribe(() => setSeen(shared.value)), [shared]);
  return shared.value;
}

export type Api = 'v3' | 'v2';

/** False once the member in use is known to have no v2 API. */
export const servesV2 = new Shared(true);

export interface Route {
  readonly page: string;
  readonly api: Api;
  readonly params: URLSearchParams;
}

const toSeparator = (text: string | null): Separator | undefined => SEPARATORS.find((one) => one === text);

/**
 * The separator that groups v3 keys into folders. It comes from the last link that named one, or else this browser's last choice.
 */
let separator = toSeparator(localStorage.getItem('separator')) ?? '/';

export const separatorOf = (api: Api): Separator => (api === 'v2' ? '/' : separator);

export function chooseSeparator(chosen: Separator): void {
  localStorage.setItem('separator', chosen);
  separator = chosen;
  // A key stays selected, but a folder of the old separator no longer exists.
  const key = route.value.params.get('key');
  history.replaceState(visit.value, '', link('keys', 'v3', key ? { key: unescapeBytes(key) } : {}));
  route.set(readRoute());
}

/** The name in session storage of the number of users that this tab has had. Each entry of its history records that number. */
const VISIT = 'visit';

/** Whatever holds a user's data is discarded when it changes. */
export const visit = new Shared(Number(sessionStorage.getItem(VISIT)));

function readRoute(): Route {
  // The parameters of an earlier user's page name that user's keys.
  const isOwn = (history.state ?? visit.value) === visit.value;
  history.replaceState(
    visit.value,
    '',
    isOwn ? undefined : location.hash.replace(/\?(api=v2)?.*/, (_, api) => (api ? `?${api}` : '')),
  );
  const [, page, query] = /^#\/([^?]*)(.*)$/.exec(location.hash) ?? [];
  const params = new URLSearchParams(query);
  separator = toSeparator(params.get('separator')) ?? separator;
  return { page: page || 'cluster', api: params.get('api') === 'v2' ? 'v2' : 'v3', params };
}

export const route = new Shared(readRoute());

export function link(page: string, api: Api = 'v3', keys: Readonly<Record<string, Bytes>> = {}): string {
  const params = new URLSearchParams(api === 'v2' ? { api } : {});
  for (const [name, key] of Object.entries(keys)) params.set(name, escapeBytes(key));
  if (page === 'keys' && separatorOf(api) !== '/') params.set('separator', separator);
  const query = params.toString().replace(/%2F|%3A/g, decodeURIComponent);
  return `#/${page}${query && `?${query}`}`;
}

/** Each editor and form adds a function that tells whether it holds unsaved text. Leaving then needs confirmation. */
export const drafts = new Set<() => boolean>();
const hasDraft = (): boolean => [...drafts].some((isUnsaved) => isUnsaved());
export const confirmDiscard = (): boolean => confirm('Discard your unsaved changes?');
export const mayLeave = (): boolean => !hasDraft() || confirmDiscard();

addEventListener('hashchange', ({ oldURL }) => {
  if (mayLeave()) route.set(readRoute());
  else history.replaceState(visit.value, '', oldURL);
});
addEventListener('beforeunload', (event) => {
  if (hasDraft()) event.preventDefault();
});

/** Takes the place of a reload, which would fail if the member that served the page is gone. */
export function endVisit(): void {
  sessionStorage.setItem(VISIT, String(visit.value + 1));
  visit.set(visit.value + 1);
  route.set(readRoute());
}

/** Hidden tabs stop polling and watching: a browser opens only six HTTP/1.1 connections to a host. */
export const isVisible = new Shared(!document.hidden);
document.addEventListener('visibilitychange', () => isVisible.set(!document.hidden));
