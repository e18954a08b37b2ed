// Turns passwords into tokens, and tokens or certificates into identities.
import { createHash, randomUUID } from 'node:crypto';
import { assert, EtcdError, errors, GrpcCode, type Random, utf8Text } from '@quorate/base';
import { AuthenticateResponse, InternalAuthenticateRequest, type User } from '@quorate/proto';
import type { ApplyResult, MemberApi, Requester } from '../../contracts/member-api.ts';
import type { AuthStore } from './auth-store.ts';
import { type JwtLogin, JwtTokens } from './jwt-tokens.ts';
import { MAX_ELECTION_ATTEMPTS, MAX_PENDING_NAME_LENGTH, USUAL_NAME_LENGTH } from './limits.ts';
import { type Cancellable, type Passwords, tooManyPasswordChecks } from './passwords.ts';
import { loginIndexOf, randomTokenPrefix, type SimpleTokens } from './simple-tokens.ts';

/** An authenticated user, as of `authRevision`. */
export interface Identity extends Requester {
  /** An outdated token is a JWT issued before the latest auth change. As in etcd, it gives no access to keys. */
  readonly proof: 'password' | 'token' | 'outdated token' | 'certificate';
}

/** Undefined for an anonymous caller; an error for credentials that are not valid. */
export type Identified = Identity | EtcdError | undefined;

export type AuthLog = Pick<MemberApi, 'propose' | 'readBarrier' | 'appliedIndex'>;

export interface LoginRequest extends Cancellable {
  /** Where to propose the login, so that it waits in its caller's share of the fair queue. */
  readonly log?: Pick<AuthLog, 'propose'>;
}

/** The password fields of a UserAdd or UserChangePassword entry. */
export interface PasswordFields {
  readonly password: string;
  /** A bcrypt hash in base64. */
  readonly hashedPassword: string;
}

export interface AuthenticatorOptions {
  readonly store: AuthStore;
  readonly passwords: Passwords;
  readonly tokens: SimpleTokens | JwtTokens;
  readonly random: Random;
  readonly log: AuthLog;
  /** Whether etcd 3.4, which ignores `hashedPassword`, is expected to apply the entries proposed now. */
  readonly needsClearPasswords: () => boolean;
}

export const noPasswordUser = new EtcdError(
  GrpcCode.Unknown,
  'auth: authentication failed, password was given for no password user',
);
const hashNotSupported = new EtcdError(
  GrpcCode.FailedPrecondition,
  'etcdserver: hashedPassword needs cluster version 3.5 or later; send the password instead',
);

/** Waits briefly for an election in progress, then resolves with whether the member has a leader. */
export type AwaitLeader = () => Promise<boolean>;

/** A login is retried after these errors. Applying it twice only leaves an unused token. */
const ELECTION_ERRORS: ReadonlySet<unknown> = new Set([
  errors.leaderChanged,
  errors.timeoutDueToLeaderFail,
  errors.timeoutDueToConnectionLost,
]);

const BEARER = 'Bearer ';

export class Authenticator {
  readonly #options: AuthenticatorOptions;
  readonly #store: AuthStore;
  /**
   * A salted digest of each user's verified password, so that repeated logins skip bcrypt. A changed user is a new `User` object,
   * and so misses the cache.
   */
  readonly #verified = new WeakMap<User, string>();
  readonly #salt = randomUUID();
  readonly #passwordDigests = new WeakMap<User, string>();
  #pendingNameLength = 0;

  constructor(options: AuthenticatorOptions) {
    this.#options = options;
    this.#store = options.store;
  }

  /**
   * A token takes precedence over the common name of a verified client certificate. Returns a promise, which never rejects,
   * only for a JWT seen for the first time or a token whose login this member has not applied yet.
   */
  identify(header: string | undefined, commonName: string | undefined): Identified | Promise<Identified> {
    if (header === undefined || !this.#store.enabled) {
      if (commonName === undefined || commonName === '') return undefined;
      return { username: commonName, authRevision: this.#store.revision, proof: 'certificate' };
    }
    const token = header.startsWith(BEARER) ? header.slice(BEARER.length) : header;
    const { tokens, log } = this.#options;
    if (tokens instanceof JwtTokens) {
      const cached = tokens.cached(token);
      if (cached !== undefined) return this.#fromClaims(cached);
      return tokens
        .verify(token)
        .then((claims) => (claims instanceof EtcdError ? claims : this.#fromClaims(claims)));
    }
    const session = tokens.use(token);
    if (session !== undefined || (loginIndexOf(token) ?? -1) < log.appliedIndex())
      return this.#fromSession(session);
    return this.#catchUp().then(
      () => this.#fromSession(tokens.use(token)),
      (error: EtcdError) => error,
    );
  }

  /** Keeps the logins of the member that ran before a snapshot was installed, unless their passwords have changed. */
  inherit(previous: Authenticator): void {
    const [tokens, before] = [this.#options.tokens, previous.#options.tokens];
    if (!this.#store.enabled) return;
    this.#store.inherit(previous.#store);
    if (!(tokens instanceof JwtTokens) && !(before instanceof JwtTokens)) tokens.inherit(before);
  }

  /** Checks a password against the cluster's current state. @throws EtcdError */
  async verifyPassword(
    username: string,
    password: string | Uint8Array,
    request?: Cancellable,
  ): Promise<Identity> {
    await this.#catchUp();
    return this.#verifyLocally(username, password, request);
  }

  /** Returns a token that every member accepts or, without a leader, one that this member accepts. @throws EtcdError */
  async login(
    username: string,
    password: string,
    request?: LoginRequest,
    awaitLeader?: AwaitLeader,
  ): Promise<string> {
    const counted = username.length > USUAL_NAME_LENGTH ? username.length : 0;
    if (this.#pendingNameLength + counted > MAX_PENDING_NAME_LENGTH) throw tooManyPasswordChecks;
    this.#pendingNameLength += counted;
    try {
      for (let attempt = 1; ; attempt++) {
        if ((await awaitLeader?.()) === false && this.#store.enabled)
          return await this.#loginLocally(username, password, request);
        try {
          return await this.#loginToCluster(username, password, request);
        } catch (error) {
          const isElection =
            ELECTION_ERRORS.has(error) ||
            (error === errors.timeout && this.#store.enabled && (await awaitLeader?.()) === false);
          if (!isElection || attempt === MAX_ELECTION_ATTEMPTS || request?.cancelled === true) throw error;
        }
      }
    } finally {
      this.#pendingNameLength -= counted;
    }
  }

  /** The form in which a new password goes into the log. @throws EtcdError */
  async preparePassword(given: PasswordFields): Promise<PasswordFields> {
    const { passwords, random, needsClearPasswords } = this.#options;
    const isHashed = given.password === '' && given.hashedPassword !== '';
    const hashedPassword = isHashed ? given.hashedPassword : btoa(await passwords.hash(given.password));
    // Fill `password` with a random value. If etcd 3.4 applies the entry after all, that locks
    // the user out, whereas an empty field would set an empty password.
    if (!needsClearPasswords()) return { password: randomTokenPrefix(random), hashedPassword };
    if (isHashed) throw hashNotSupported;
    return { password: given.password, hashedPassword };
  }

  #fromSession(session: Requester | undefined): Identified {
    if (session === undefined || !this.#store.hasSamePasswordSince(session.username, session.authRevision)) {
      return errors.invalidAuthToken;
    }
    return { username: session.username, authRevision: this.#store.revision, proof: 'token' };
  }

  /**
   * Catches up first if the token's auth revision is ahead of this member's.
   * Either this member lags, or the cluster was restored since.
   */
  #fromClaims(claims: JwtLogin): Identified | Promise<Identified> {
    if (claims.authRevision <= this.#store.revision) return this.#fromAppliedClaims(claims);
    return this.#catchUp().then(
      () => this.#fromAppliedClaims(claims),
      (error: EtcdError) => error,
    );
  }

  #fromAppliedClaims({ username, authRevision, passwordDigest }: JwtLogin): Identified {
    const { revision } = this.#store;
    if (
      authRevision > revision ||
      (passwordDigest !== undefined && passwordDigest !== this.#passwordDigest(username))
    )
      return errors.invalidAuthToken;
    return { username, authRevision, proof: authRevision < revision ? 'outdated token' : 'token' };
  }

  /** The digest reveals nothing about the password, because it does not reveal the hash's salt. */
  #passwordDigest(username: string): string | undefined {
    const user = this.#store.findUser(username);
    if (user === undefined) return undefined;
    let digest = this.#passwordDigests.get(user);
    if (digest === undefined) {
      digest = createHash('sha256').update(user.password).digest().toString('base64url', 0, 9);
      this.#passwordDigests.set(user, digest);
    }
    return digest;
  }

  /** A user that is missing or has no password fails like a wrong password, and takes as long. */
  async #verifyLocally(
    username: string,
    password: string | Uint8Array,
    request?: Cancellable,
  ): Promise<Identity> {
    const store = this.#store;
    if (!store.enabled) throw errors.authNotEnabled;
    const user = store.findUser(username);
    const authRevision = store.revision;
    const digest = createHash('sha256').update(this.#salt).update(password).digest('base64');
    if (user === undefined || this.#verified.get(user) !== digest) {
      const hash = user === undefined || user.options?.noPassword === true ? '' : utf8Text(user.password);
      const matches = await this.#options.passwords.verify(password, hash, request);
      if (!matches || user === undefined) throw errors.authFailed;
      this.#verified.set(user, digest);
    }
    return { username, authRevision, proof: 'password' };
  }

  async #loginToCluster(username: string, password: string, request?: LoginRequest): Promise<string> {
    const { tokens } = this.#options;
    for (;;) {
      const { authRevision } = await this.verifyPassword(username, password, request);
      const simpleToken =
        tokens instanceof JwtTokens
          ? ''
          : await this.#proposeLogin(username, request?.log ?? this.#options.log);
      // The password may have changed while it was being checked.
      if (!this.#store.hasSamePasswordSince(username, authRevision)) continue;
      return tokens instanceof JwtTokens
        ? this.#sign(tokens, { username, authRevision: this.#store.revision })
        : simpleToken;
    }
  }

  /**
   * Logs in for the requests that a member serves without a quorum, which local state authorizes anyway. The token carries the
   * local auth revision, so it becomes invalid as soon as a member knows of a newer password.
   */
  async #loginLocally(username: string, password: string, request?: Cancellable): Promise<string> {
    const { tokens, random } = this.#options;
    const { authRevision } = await this.#verifyLocally(username, password, request);
    if (tokens instanceof JwtTokens) return this.#sign(tokens, { username, authRevision });
    // Other members refuse a token of index 0 at once, and the client logs in again.
    const token = `${randomTokenPrefix(random)}.0`;
    tokens.add(token, username, authRevision);
    return token;
  }

  #sign(tokens: JwtTokens, login: JwtLogin): Promise<string> {
    return tokens.sign({ ...login, passwordDigest: this.#passwordDigest(login.username) });
  }

  async #proposeLogin(name: string, log: Pick<AuthLog, 'propose'>): Promise<string> {
    const { random } = this.#options;
    const request = InternalAuthenticateRequest.create({ name, simpleToken: randomTokenPrefix(random) });
    const result = await new Promise<ApplyResult>((done, failed) =>
      log.propose(
        { kind: 'authenticate', request, raw: undefined, requester: undefined },
        { cancelled: false, done, failed },
      ),
    );
    assert(result.kind === 'auth', 'a login has an auth result');
    return AuthenticateResponse.decode(result.response).token;
  }

  #catchUp(): Promise<void> {
    return new Promise((ready, failed) => this.#options.log.readBarrier({ cancelled: false, ready, failed }));
  }
}
