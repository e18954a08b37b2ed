// A member's auth state without a member: entries are applied at once, and hashing takes no time.
import { type EtcdError, seededRandom } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { Permission, type PermissionType } from '@quorate/proto';
import { MemoryBackend } from '@quorate/storage';
import type { AuthSettings } from '../../../contracts/auth-settings.ts';
import { silentLogger } from '../../../contracts/logger.ts';
import type { AuthResult } from '../../../contracts/member-api.ts';
import { createAuth, type MemberAuth } from '../../../lifecycle/bootstrap/create-auth.ts';
import type { LogOp } from '../../apply/internal-op.ts';
import { setUp as setUpLessor } from '../../lease/testing/fixtures.ts';
import { rulesOf } from '../../membership/go-release.ts';
import type { AccessControl, Identity } from '../access-control.ts';

/** Has the form of a bcrypt hash if the password is alphanumeric. */
export const fakeHash = (password: string | Uint8Array): string => `$2a$04$${`${password}`.padEnd(53, '.')}`;

export class TestAuth {
  readonly clock = new FakeClock();
  readonly backend: MemoryBackend;
  readonly parts: MemberAuth;
  readonly access: AccessControl;
  /** The next read indexes fail with these. */
  readonly readErrors: EtcdError[] = [];
  /** Each runs during one read index, or one password check. */
  readonly duringRead: (() => void)[] = [];
  readonly duringCheck: (() => void)[] = [];
  readonly memberVersions: string[] = [];
  readonly leases = setUpLessor();
  appliedIndex = 0;
  passwordChecks = 0;

  constructor(settings: AuthSettings = {}, backend?: MemoryBackend) {
    const { clock } = this;
    this.backend = backend ?? new MemoryBackend({ clock, onError: () => {} });
    this.parts = createAuth({
      settings,
      clock,
      backend: this.backend,
      random: seededRandom(1),
      logger: silentLogger,
      kv: { revision: 1 },
      hasher: {
        hash: async (password) => fakeHash(password),
        verify: async (password, hash) => {
          this.passwordChecks++;
          this.duringCheck.shift()?.();
          return hash === fakeHash(password);
        },
      },
      lessor: this.leases.lessor,
      cluster: { clusterId: 1n, version: undefined },
      applyRules: () => rulesOf('3.7.0'),
      memberVersions: () => this.memberVersions,
      log: {
        appliedIndex: () => this.appliedIndex,
        propose: (op, sink) => sink.cancelled || sink.done(this.apply('authenticate', op.request)),
        readBarrier: (sink) => {
          this.duringRead.shift()?.();
          const error = this.readErrors.shift();
          if (error !== undefined) sink.failed(error);
          else if (!sink.cancelled) sink.ready();
        },
      },
    });
    this.access = this.parts.access;
  }

  apply(kind: LogOp['kind'], request: object = {}): AuthResult {
    return this.parts.applier.apply({ kind, request } as LogOp, ++this.appliedIndex);
  }

  /** Enables auth with the users root and ann. Each has its name as its password and as its role. */
  enable(): this {
    for (const name of ['root', 'ann']) {
      this.apply('authUserAdd', { name, password: '', hashedPassword: btoa(fakeHash(name)) });
      this.apply('authRoleAdd', { name });
      this.apply('authUserGrantRole', { user: name, role: name });
    }
    this.apply('authEnable');
    return this;
  }

  setPassword(name: string, password: string): void {
    this.apply('authUserChangePassword', { name, password: '', hashedPassword: btoa(fakeHash(password)) });
  }

  permitAnn(permType: PermissionType, key: string, rangeEnd = ''): void {
    this.apply('authRoleGrantPermission', {
      name: 'ann',
      perm: Permission.from({ permType, key, rangeEnd }),
    });
  }

  addLease(id: bigint, key: string): void {
    this.leases.lessor.grant(id, 10);
    this.leases.attach(id, key);
  }

  identity(username: string, more: Partial<Identity> = {}): Identity {
    return { username, authRevision: this.access.revision, proof: 'token', ...more };
  }
}
