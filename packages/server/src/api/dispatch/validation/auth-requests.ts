// Names, passwords and permissions that must not reach the log.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import {
  type AuthenticateRequest,
  type AuthRoleGrantPermissionRequest,
  type AuthUserAddRequest,
  PermissionTypeNames,
} from '@quorate/proto';
import type { PasswordFields } from '../../../state/auth/authenticator.ts';
import { isValidRange } from '../../../state/auth/key-ranges.ts';
import { MAX_NAME_BYTES, MAX_PASSWORD_BYTES } from '../../../state/auth/limits.ts';
import { isBcryptHash } from '../../../state/auth/passwords.ts';

/** Decoding turns every invalid UTF-8 sequence into this character, so different inputs would become equal. */
const REPLACEMENT = '\ufffd';

export function checkNewName({ name }: { readonly name: string }): EtcdError | undefined {
  if (name.includes(REPLACEMENT)) return invalid('name is not valid UTF-8');
  return Buffer.byteLength(name) > MAX_NAME_BYTES
    ? invalid(`name is longer than ${MAX_NAME_BYTES} bytes`)
    : undefined;
}

/**
 * Truncates the name and password of a login, which may stay queued for long. The outcome is the same: bcrypt ignores the rest of
 * the password, and no user has a name that long.
 */
export function trimLogin({ name, password }: AuthenticateRequest): AuthenticateRequest {
  return { name: shorten(name, MAX_NAME_BYTES), password: shorten(password, MAX_PASSWORD_BYTES) };
}

/**
 * Truncates to just over `bytes` bytes, so that overlong text stays overlong. It makes a copy, because a slice would keep the
 * whole string in memory.
 */
function shorten(text: string, bytes: number): string {
  return text.length <= bytes ? text : Buffer.from(text.slice(0, bytes + 1)).toString();
}

export function checkUserAdd(request: AuthUserAddRequest): EtcdError | undefined {
  return checkNewName(request) ?? checkPassword(request);
}

/** Refuses an empty password, with which etcd 3.4 lets anyone log in and later versions lock the user out. */
export function checkPasswordChange(request: PasswordFields): EtcdError | undefined {
  return request.password === '' && request.hashedPassword === ''
    ? invalid('new password is empty')
    : checkPassword(request);
}

/** A grant without a permission crashes etcd 3.4. */
export function checkPermission({ perm }: AuthRoleGrantPermissionRequest): EtcdError | undefined {
  if (perm === undefined) return errors.permissionNotGiven;
  return isValidRange(perm) && perm.permType in PermissionTypeNames
    ? undefined
    : errors.invalidAuthManagement;
}

function checkPassword({ password, hashedPassword }: PasswordFields): EtcdError | undefined {
  if (password.includes(REPLACEMENT)) return invalid('password is not valid UTF-8');
  if (password !== '' || hashedPassword === '') return undefined;
  const hash = Buffer.from(hashedPassword, 'base64').toString('latin1');
  return isBcryptHash(hash) && btoa(hash) === hashedPassword
    ? undefined
    : invalid('hashedPassword is not a bcrypt hash in base64');
}

function invalid(reason: string): EtcdError {
  return new EtcdError(GrpcCode.InvalidArgument, `etcdserver: ${reason}`);
}
