// Bugs in the code that queues, sheds or refuses a request.
import { DEEP_PIPELINES, HELD_PROPOSALS } from './mutation-settings.ts';
import type { Mutation } from './mutations.ts';

const BACKLOG = 'server/dist/member/admission/backlog.js';

export const ADMISSION_MUTATIONS: readonly Mutation[] = [
  {
    name: 'admission: a write overtakes the waiting writes of its connection',
    file: BACKLOG,
    find: '(this.#queue.firstOf(caller)?.order ?? order) < order',
    replace: 'false',
    profile: 'overload',
    provoke: { seeds: 100, settings: DEEP_PIPELINES },
  },
  {
    name: 'admission: a forwarded write overtakes one that the leader holds',
    file: 'server/dist/member/peers/peer-inbox.js',
    find: 'message.from === from',
    replace: 'false',
    profile: 'overload',
    provoke: { seeds: 100, settings: HELD_PROPOSALS },
  },
  {
    name: 'admission: a write is proposed although its prefix quota refuses it',
    file: 'server/dist/member/admission/checks.js',
    find: 'member.checkPrefixQuota(ticket)',
    replace:
      "{ const verdict = member.checkPrefixQuota(ticket); if (typeof verdict !== 'object') return verdict; ticket.sink.failed(verdict); ticket.sink = undefined; }",
    profile: 'overload',
  },
  {
    name: 'admission: a write that is shed stays queued, and its client retries',
    file: BACKLOG,
    find: '({ sink }) => sink?.shed?.(sickness) === true',
    replace:
      '(one) => { if (one.sink?.shed?.(sickness)) one.sink = { cancelled: false, done() {}, failed() {} }; }',
    profile: 'sickness',
  },
  {
    name: 'admission: a read that a full queue drops gets no response',
    file: 'server/dist/member/admission/read-queue.js',
    find: 'read.failed(errors.tooManyRequests)',
    replace: '{}',
    profile: 'overload',
  },
  {
    name: 'admission: a sick member ends the watches of every client',
    file: 'server/dist/member/admission/shed-policy.js',
    find: "client === 'go' || client === 'quorate'",
    replace: 'true',
    profile: 'sickness',
  },
];
