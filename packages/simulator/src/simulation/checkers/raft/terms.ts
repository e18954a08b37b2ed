// Votes and elections (Raft thesis, 3.4 and 3.6.1).
import { hex64 } from '@quorate/base';
import { type Message, MessageType } from '@quorate/raft';
import { describePosition, type Position } from './log-tree.ts';
import type { MemberView } from './member-view.ts';
import type { LogState } from './wal-tail.ts';

interface Campaign {
  readonly configuration: number;
  readonly votes: Set<bigint>;
  /** The last log position that the campaign's vote requests state. Undefined for a sole voter, which sends none. */
  log: Position | undefined;
}

export class TermChecker {
  readonly #view: MemberView;
  readonly #campaigns = new Map<number, Campaign>();
  /** Requests for votes and pre-votes by candidate and term, each with this member's WAL at its arrival. */
  readonly #requests = new Map<string, { readonly request: Message; readonly own: LogState }[]>();
  /** The terms whose leader sent this member a leadership transfer when it had no committed membership change left to apply. */
  readonly #handovers = new Set<number>();

  constructor(view: MemberView) {
    this.#view = view;
  }

  received(request: Message): void {
    const { type, term, from, reject } = request;
    if (type === MessageType.MsgVoteResp && !reject) this.#campaigns.get(term)?.votes.add(from);
    if (type === MessageType.MsgTimeoutNow) {
      const committed = this.#view.host.member?.committedIndex() ?? 0;
      if (this.#view.changes.every((index) => index > committed)) this.#handovers.add(term);
    }
    if (type !== MessageType.MsgVote && type !== MessageType.MsgPreVote) return;
    const key = `${type} ${from} ${term}`;
    this.#requests.set(key, [...(this.#requests.get(key) ?? []), { request, own: this.#view.wal.written }]);
  }

  synced(): void {
    const { term, vote } = this.#view.wal.synced;
    if (vote === this.#view.id) this.#campaignOf(term).votes.add(vote);
  }

  sending(message: Message): void {
    const { type, reject } = message;
    if (type === MessageType.MsgVote) this.#campaigning(message);
    else if (type === MessageType.MsgVoteResp && !reject) this.#granting(MessageType.MsgVote, message);
    else if (type === MessageType.MsgPreVoteResp && !reject) this.#granting(MessageType.MsgPreVote, message);
  }

  /** The member sends or writes what only the leader of `term` may, for the first time. */
  elected(term: number): void {
    const view = this.#view;
    const { tree, report } = view;
    const { votes, configuration, log = view.wal.written.log } = this.#campaignOf(term);
    if (view.host.isRotten) votes.add(view.id);
    if (!view.isQuorum(configuration, (id) => votes.has(id)))
      report('election-safety', `leads term ${term} with the votes of [${[...votes].map(hex64)}]`);
    if (!tree.elect(term, log)) report('election-safety', `is the second leader of term ${term}`);
    // Check only against commits of earlier terms, because delayed votes can elect a leader after a later leader has committed.
    if (tree.committed.term < term && !tree.contains(log, tree.committed))
      report(
        'leader-completeness',
        `leads term ${term} without committed ${describePosition(tree.committed)}`,
      );
  }

  #campaignOf(term: number): Campaign {
    const campaign = this.#campaigns.get(term) ?? {
      configuration: this.#view.configuration,
      votes: new Set(),
      log: undefined,
    };
    this.#campaigns.set(term, campaign);
    return campaign;
  }

  #campaigning({ term, index, logTerm, context }: Message): void {
    const view = this.#view;
    if (context.length > 0 && !this.#handovers.has(term - 1))
      view.reportOfWal('membership', 'takes over before it has applied a membership change');
    const { log } = view.wal.written;
    this.#campaignOf(term).log = { index, term: logTerm };
    // Skip the check if a rival may have won and sent entries while the vote request waited for the disk.
    if ([...view.leaderTerms].some((leaderTerm) => leaderTerm >= term)) return;
    if (index !== log.index || logTerm !== log.term)
      view.reportOfWal(
        'leader-completeness',
        `campaigns with a log that does not end at ${describePosition(log)}`,
      );
  }

  #granting(type: MessageType, { to, term }: Message): void {
    const isDeserved = this.#requests.get(`${type} ${to} ${term}`)?.some(({ request, own }) => {
      const log = this.#view.undisputed(own);
      return request.logTerm === log.term ? request.index >= log.index : request.logTerm > log.term;
    });
    if (isDeserved !== true)
      this.#view.reportOfWal(
        'leader-completeness',
        `votes for ${hex64(to)} in term ${term}, whose log is older`,
      );
  }
}
