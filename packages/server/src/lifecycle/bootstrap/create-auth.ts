// Loads a member's auth state and connects it to apply and to the APIs.
import type { Clock, Random } from '@quorate/base';
import type { ApplyRules } from '../../contracts/apply-rules.ts';
import type { AuthSettings } from '../../contracts/auth-settings.ts';
import type { Logger } from '../../contracts/logger.ts';
import { AuthApply } from '../../state/apply/auth-apply.ts';
import { EntryPasswords } from '../../state/apply/entry-passwords.ts';
import { AccessControl } from '../../state/auth/access-control.ts';
import { AuthStore } from '../../state/auth/auth-store.ts';
import { Authenticator, type AuthLog } from '../../state/auth/authenticator.ts';
import { JwtTokens } from '../../state/auth/jwt-tokens.ts';
import {
  DEFAULT_BCRYPT_COST,
  DEFAULT_TOKEN_TTL_MS,
  MAX_BCRYPT_COST,
  MIN_BCRYPT_COST,
} from '../../state/auth/limits.ts';
import { type PasswordHasher, Passwords } from '../../state/auth/passwords.ts';
import type { AuthBackend } from '../../state/auth/records.ts';
import type { LeaseKeys, RuleSet } from '../../state/auth/rules.ts';
import { SimpleTokens } from '../../state/auth/simple-tokens.ts';
import type { Lessor } from '../../state/lease/lessor.ts';
import type { Cluster } from '../../state/membership/cluster.ts';
import { isBefore35, isDecided, parseVersion } from '../../state/membership/version.ts';

export interface AuthOptions {
  readonly settings: AuthSettings;
  readonly hasher?: PasswordHasher | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly backend: AuthBackend;
  readonly kv: { readonly revision: number };
  readonly lessor: Pick<Lessor, 'get' | 'values'>;
  readonly cluster: Pick<Cluster, 'clusterId' | 'version'>;
  readonly log: AuthLog;
  readonly applyRules: () => ApplyRules;
  /** The versions that members are known to run or to be limited to. They are used until the cluster version has been decided. */
  readonly memberVersions: () => readonly (string | undefined)[];
}

export interface MemberAuth {
  readonly access: AccessControl;
  readonly applier: AuthApply;
  readonly entryPasswords: EntryPasswords;
}

/** @throws FatalError for damaged records or unusable JWT keys */
export function createAuth(options: AuthOptions): MemberAuth {
  const { settings, clock, random, logger, kv, lessor, cluster, log } = options;
  const store = new AuthStore(options.backend);
  const passwords = new Passwords(
    validCost(settings.bcryptCost ?? DEFAULT_BCRYPT_COST, logger),
    options.hasher,
  );
  const tokens =
    settings.jwt === undefined
      ? new SimpleTokens(clock, settings.simpleTokenTtlMs ?? DEFAULT_TOKEN_TTL_MS)
      : new JwtTokens(settings.jwt, clock, logger);
  const leaseKeys: LeaseKeys = (id, permitted) => {
    if (permitted === undefined) return lessor.get(id)?.keys() ?? [];
    const key = lessor.get(id)?.findKeyOutside(permitted);
    return key === undefined ? [] : [key];
  };
  const ruleSet = (): RuleSet => (isBefore35(cluster.version) ? '3.4' : 'current');
  const needsClearPasswords = (): boolean =>
    isDecided(cluster.version)
      ? isBefore35(cluster.version)
      : options.memberVersions().some((text) => isBefore35(parseVersion(text ?? '')));

  const access = new AccessControl({
    store,
    authenticator: new Authenticator({ store, passwords, tokens, random, log, needsClearPasswords }),
    passwords,
    leaseKeys,
    *leaseIds() {
      for (const lease of lessor.values()) if (lease.keyCount > 0) yield lease.id;
    },
  });
  const entryPasswords = new EntryPasswords(passwords, cluster.clusterId, ruleSet);
  const applier = new AuthApply({
    store,
    tokens: tokens instanceof SimpleTokens ? tokens : undefined,
    passwords: entryPasswords,
    leaseKeys,
    ruleSet,
    applyRules: options.applyRules,
    kvRevision: () => kv.revision,
    onChange: ({ kind }) => {
      if (kind === 'authEnable') logger.info('enabled authentication');
      else if (kind === 'authDisable') logger.info('disabled authentication');
      else logger.info('changed users or roles', { change: kind, 'auth-revision': store.revision });
      access.notifyChange();
    },
  });
  return { access, applier, entryPasswords };
}

function validCost(cost: number, logger: Logger): number {
  if (cost >= MIN_BCRYPT_COST && cost <= MAX_BCRYPT_COST) return cost;
  logger.warn(`--bcrypt-cost must be between ${MIN_BCRYPT_COST} and ${MAX_BCRYPT_COST}; using the default`, {
    'given-cost': cost,
    'default-cost': DEFAULT_BCRYPT_COST,
  });
  return DEFAULT_BCRYPT_COST;
}
