// The membership calls that --join and --self-heal make to the running cluster.
import { errors, systemClock } from '@quorate/base';
import { type Member, type MethodInfo, services } from '@quorate/proto';
import { type ClientTlsOptions, clientTls } from '@quorate/tls';
import type { JoinCredentials } from '../../config/join-settings.ts';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { Roster, RosterChange } from '../../contracts/healing.ts';
import { RegistryUnavailable } from '../../peer/discovery/failures.ts';
import { V3Client } from '../../peer/discovery/v3-client.ts';
import { NotYet } from './engine.ts';
import { diagnose } from './join-diagnosis.ts';

type JoinTarget = JoinCredentials & { readonly endpoints: readonly string[] };

const DIAL_TIMEOUT_MS = 3_000;
const REQUEST_TIMEOUT_MS = 10_000;
const TEMPORARY = [
  errors.learnerNotReady,
  errors.notSupportedForLearner,
  errors.notLeader,
  // Another member is joining.
  errors.tooManyLearners,
  // An earlier attempt succeeded without a response; the next member list shows it.
  errors.peerUrlExists,
  errors.memberExists,
  errors.memberNotLearner,
  // Also the response to adding a member in the same second as its removed predecessor, which yields the same ID.
  errors.memberNotFound,
].map(({ message }) => message);

const fromWire = ({ ID, ...member }: Member): ClusterMember => ({ ...member, id: ID });

export class JoinClient {
  readonly #settings: JoinTarget;
  readonly #tls: ClientTlsOptions;
  #endpoints: readonly string[];

  constructor(settings: JoinTarget) {
    this.#settings = settings;
    this.#endpoints = settings.endpoints;
    this.#tls = clientTls(settings);
  }

  async list(): Promise<Roster> {
    const { header, members } = await this.#call(services.Cluster.MemberList, { linearizable: true });
    return { clusterId: header!.clusterId, members: members.map(fromWire) };
  }

  /** @returns the members after an addition or a removal */
  async change(change: RosterChange): Promise<readonly ClusterMember[]> {
    if (change.kind === 'promote') return this.promote(change.id, []).then(() => []);
    const { members } = await (change.kind === 'remove'
      ? this.#call(services.Cluster.MemberRemove, { ID: change.id })
      : this.#call(services.Cluster.MemberAdd, { peerURLs: [...change.peerURLs], isLearner: true }));
    return members.map(fromWire);
  }

  async promote(id: bigint, leaderUrls: readonly string[]): Promise<void> {
    try {
      await this.#call(services.Cluster.MemberPromote, { ID: id });
    } catch (error) {
      // Followers of Go etcd forward a promotion without its credentials, so only their leader accepts it.
      const needsTls = this.#endpoints.every((url) => /^\w+s:/.test(url));
      const urls = leaderUrls.filter((url) => !needsTls || /^\w+s:/.test(url));
      if (urls.length === 0 || (error as Error).message === errors.learnerNotReady.message) throw error;
      await this.#call(services.Cluster.MemberPromote, { ID: id }, urls);
    }
  }

  /** Returns if some endpoint is a working client port, whose own response is then the best explanation. */
  async #explain(): Promise<void> {
    const found = await Promise.all(
      this.#settings.endpoints.map((url) => diagnose(url, this.#tls, this.#settings)),
    );
    if (found.includes(undefined)) return;
    const message = found.map((one) => one!.message).join('; ');
    throw found.every((one) => one!.isPermanent) ? new Error(message) : new NotYet(message);
  }

  async #call<Q, A>(method: MethodInfo<Q, A>, request: Partial<Q>, endpoints = this.#endpoints): Promise<A> {
    const { user, password } = this.#settings;
    const client = new V3Client({
      endpoints,
      user,
      password,
      tls: this.#tls,
      secure: false,
      clock: systemClock,
      dialTimeoutMs: DIAL_TIMEOUT_MS,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      keepaliveTimeMs: REQUEST_TIMEOUT_MS,
      keepaliveTimeoutMs: REQUEST_TIMEOUT_MS,
    });
    try {
      return await client.unary(method, request);
    } catch (error) {
      this.#endpoints = [...this.#endpoints.slice(1), this.#endpoints[0]!];
      const message = (error as Error).message.replace(/^discovery: /, '');
      if (
        /user name (is empty|not found)|permission denied|authentication failed/.test(message) &&
        method.path !== services.Cluster.MemberPromote.path
      ) {
        throw new Error(
          `${message}; set --join-user and --join-password, or --join-cert, to a user with the root role`,
        );
      }
      if (method.path === services.Cluster.MemberList.path) await this.#explain();
      throw error instanceof RegistryUnavailable || TEMPORARY.includes(message)
        ? new NotYet(message)
        : new Error(message);
    } finally {
      client.close();
    }
  }
}
