// JWTs with etcd's claims: `username`, `revision` and `exp`. A signature is verified once, and the result is cached until the
// token expires or the key files change.
//
// A restore sets the auth revision back, so the revision alone cannot show that a token is older than a password. The extra
// claim `login` therefore holds the time of the login and a digest of the user's password hash.
import { type Clock, EtcdError, errors, FatalError, GrpcCode, StringMap } from '@quorate/base';
import type { JwtSettings } from '../../contracts/auth-settings.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { Requester } from '../../contracts/member-api.ts';
import { isSameKey, type JwtKeys, readJwtKeys } from './jwt-keys.ts';
import { JWT_KEY_RELOAD_MS, MAX_CACHED_JWTS, MAX_PENDING_JWTS } from './limits.ts';

const verifyOnly = new EtcdError(GrpcCode.Unknown, 'auth: token signing attempted with verify-only key');

export interface JwtLogin extends Requester {
  /**
   * A digest of the user's password hash. After verification, it is present only if the token is older than
   * this process, and so may predate a restore. Newer tokens are not checked against it, because members that
   * were migrated from etcd 3.4 hold different hashes of the same password.
   */
  readonly passwordDigest?: string | undefined;
}

interface Claims extends JwtLogin {
  readonly expiresWallMs: number;
}

export class JwtTokens {
  readonly #settings: JwtSettings;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #verified = new StringMap<Claims>();
  readonly #pending = new StringMap<Promise<Claims | EtcdError>>();
  /** Verifications run one at a time: they share libuv's threads with the WAL's fsync. */
  #lastVerification: Promise<unknown> = Promise.resolve();
  readonly #startedWallMs: number;
  #keys: JwtKeys;
  #nextReloadMs = 0;
  #reloadProblem: string | undefined;

  /** @throws FatalError if the keys are unusable */
  constructor(settings: JwtSettings, clock: Clock, logger: Logger) {
    this.#settings = settings;
    this.#clock = clock;
    this.#logger = logger;
    this.#startedWallMs = clock.wallMs();
    try {
      this.#keys = readJwtKeys(settings);
    } catch (cause) {
      throw new FatalError(`--auth-token: ${(cause as Error).message}`, { cause });
    }
  }

  /** @throws EtcdError if this member has no private key */
  async sign({ username, authRevision, passwordDigest }: JwtLogin): Promise<string> {
    this.#reloadKeys();
    const { signing } = this.#keys;
    if (signing === undefined) throw verifyOnly;
    const { SignJWT } = await import('jose');
    const exp = Math.floor((this.#clock.wallMs() + this.#settings.ttlMs) / 1000);
    const login = passwordDigest && `${Math.floor(this.#clock.wallMs())}.${passwordDigest}`;
    return new SignJWT({ exp, login, revision: authRevision, username })
      .setProtectedHeader({ alg: this.#settings.signMethod, typ: 'JWT' })
      .sign(signing);
  }

  /** The claims of a token that was verified earlier and is still valid. */
  cached(token: string): JwtLogin | undefined {
    this.#reloadKeys();
    const claims = this.#verified.get(token);
    return claims !== undefined && this.#clock.wallMs() < claims.expiresWallMs ? claims : undefined;
  }

  /** Never rejects. */
  verify(token: string): Promise<JwtLogin | EtcdError> {
    const pending = this.#pending.get(token);
    if (pending !== undefined) return pending;
    if (this.#pending.size >= MAX_PENDING_JWTS) return Promise.resolve(errors.tooManyRequests);
    const verification = this.#lastVerification
      .then(() => this.#verify(token))
      .catch(() => errors.invalidAuthToken)
      .finally(() => this.#pending.delete(token));
    this.#pending.set(token, verification);
    this.#lastVerification = verification;
    return verification;
  }

  async #verify(token: string): Promise<Claims | EtcdError> {
    const { jwtVerify } = await import('jose');
    const keys = this.#keys;
    const { payload } = await jwtVerify(token, keys.verifying, {
      algorithms: [this.#settings.signMethod],
      currentDate: new Date(this.#clock.wallMs()),
    });
    const { username, revision, login, exp = Number.POSITIVE_INFINITY } = payload;
    if (keys !== this.#keys || typeof username !== 'string' || username === '' || !isRevision(revision)) {
      return errors.invalidAuthToken;
    }
    const [loginWallMs, digest] = typeof login === 'string' ? login.split('.') : [];
    const passwordDigest = Number(loginWallMs) <= this.#startedWallMs ? digest : undefined;
    const claims: Claims = {
      username,
      authRevision: revision,
      passwordDigest,
      expiresWallMs: exp * 1000,
    };
    if (this.#verified.size >= MAX_CACHED_JWTS) this.#verified.clear();
    this.#verified.set(token, claims);
    return claims;
  }

  /** Unusable files, such as a key pair that is half replaced, leave the previous keys in force. */
  #reloadKeys(): void {
    const nowMs = this.#clock.nowMs();
    if (nowMs < this.#nextReloadMs) return;
    this.#nextReloadMs = nowMs + JWT_KEY_RELOAD_MS;
    try {
      const keys = readJwtKeys(this.#settings);
      this.#reloadProblem = undefined;
      if (isSameKey(keys.verifying, this.#keys.verifying)) return;
      this.#keys = keys;
      this.#verified.clear();
      this.#logger.info('reloaded JWT keys');
    } catch (cause) {
      const error = (cause as Error).message;
      if (error !== this.#reloadProblem) {
        this.#logger.warn('failed to reload JWT keys; keeping the previous keys', { error });
      }
      this.#reloadProblem = error;
    }
  }
}

function isRevision(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0;
}
