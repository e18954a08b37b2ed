/** The authentication service: users, roles, permissions. */
import {
  AuthDisableRequest,
  type AuthDisableResponse,
  AuthEnableRequest,
  type AuthEnableResponse,
  AuthRoleAddRequest,
  type AuthRoleAddResponse,
  AuthRoleDeleteRequest,
  type AuthRoleDeleteResponse,
  AuthRoleGetRequest,
  type AuthRoleGetResponse,
  AuthRoleGrantPermissionRequest,
  type AuthRoleGrantPermissionResponse,
  AuthRoleListRequest,
  type AuthRoleListResponse,
  AuthRoleRevokePermissionRequest,
  type AuthRoleRevokePermissionResponse,
  AuthStatusRequest,
  type AuthStatusResponse,
  AuthUserAddRequest,
  type AuthUserAddResponse,
  AuthUserChangePasswordRequest,
  type AuthUserChangePasswordResponse,
  AuthUserDeleteRequest,
  type AuthUserDeleteResponse,
  AuthUserGetRequest,
  type AuthUserGetResponse,
  AuthUserGrantRoleRequest,
  type AuthUserGrantRoleResponse,
  AuthUserListRequest,
  type AuthUserListResponse,
  AuthUserRevokeRoleRequest,
  type AuthUserRevokeRoleResponse,
  type MessageInit,
  Permission,
  services,
} from '@quorate/proto';
import type { Caller, CallSettings } from './caller.ts';

const { Auth: Service } = services;

/** Users, roles and permissions. While auth is on, changing or listing them needs the role `root`. */
export class Auth {
  readonly #caller: Caller;

  constructor(caller: Caller) {
    this.#caller = caller;
  }

  /** Turns auth on. The user `root` must exist and have the role `root`. */
  enable(settings?: CallSettings): Promise<AuthEnableResponse> {
    return this.#caller.unary(Service.AuthEnable, AuthEnableRequest.create(), settings);
  }

  /** Turns auth off. Users and roles are kept. */
  disable(settings?: CallSettings): Promise<AuthDisableResponse> {
    return this.#caller.unary(Service.AuthDisable, AuthDisableRequest.create(), settings);
  }

  /** Whether auth is on, and the revision of its users and roles. Go etcd 3.4 lacks this call. */
  status(settings?: CallSettings): Promise<AuthStatusResponse> {
    return this.#caller.unary(Service.AuthStatus, AuthStatusRequest.create(), settings);
  }

  /** Adds a user without roles. One with `options: { noPassword: true }` logs in by client certificate. */
  userAdd(request: Partial<AuthUserAddRequest>, settings?: CallSettings): Promise<AuthUserAddResponse> {
    return this.#caller.unary(Service.UserAdd, AuthUserAddRequest.create(request), settings);
  }

  /** The roles of a user. Users may read their own. */
  userGet(name: string, settings?: CallSettings): Promise<AuthUserGetResponse> {
    const request = AuthUserGetRequest.create({ name });
    return this.#caller.unary(Service.UserGet, request, settings);
  }

  /** The names of all users. */
  userList(settings?: CallSettings): Promise<AuthUserListResponse> {
    return this.#caller.unary(Service.UserList, AuthUserListRequest.create(), settings);
  }

  /** Deletes a user. `root` cannot be deleted while auth is on. */
  userDelete(name: string, settings?: CallSettings): Promise<AuthUserDeleteResponse> {
    return this.#caller.unary(Service.UserDelete, AuthUserDeleteRequest.create({ name }), settings);
  }

  /** Replaces a user's password. The user's clients must log in again. */
  userChangePassword(
    name: string,
    password: string,
    settings?: CallSettings,
  ): Promise<AuthUserChangePasswordResponse> {
    const request = AuthUserChangePasswordRequest.create({ name, password });
    return this.#caller.unary(Service.UserChangePassword, request, settings);
  }

  /** Gives a role to a user. */
  userGrantRole(user: string, role: string, settings?: CallSettings): Promise<AuthUserGrantRoleResponse> {
    const request = AuthUserGrantRoleRequest.create({ user, role });
    return this.#caller.unary(Service.UserGrantRole, request, settings);
  }

  /** Takes a role from a user. Fails with `roleNotGranted` if the user lacks it. */
  userRevokeRole(name: string, role: string, settings?: CallSettings): Promise<AuthUserRevokeRoleResponse> {
    const request = AuthUserRevokeRoleRequest.create({ name, role });
    return this.#caller.unary(Service.UserRevokeRole, request, settings);
  }

  /** Adds a role without permissions. */
  roleAdd(name: string, settings?: CallSettings): Promise<AuthRoleAddResponse> {
    return this.#caller.unary(Service.RoleAdd, AuthRoleAddRequest.create({ name }), settings);
  }

  /** The permissions of a role. Users may read the roles that they have. */
  roleGet(role: string, settings?: CallSettings): Promise<AuthRoleGetResponse> {
    const request = AuthRoleGetRequest.create({ role });
    return this.#caller.unary(Service.RoleGet, request, settings);
  }

  /** The names of all roles. */
  roleList(settings?: CallSettings): Promise<AuthRoleListResponse> {
    return this.#caller.unary(Service.RoleList, AuthRoleListRequest.create(), settings);
  }

  /** Deletes a role, and takes it from its users. */
  roleDelete(role: string, settings?: CallSettings): Promise<AuthRoleDeleteResponse> {
    return this.#caller.unary(Service.RoleDelete, AuthRoleDeleteRequest.create({ role }), settings);
  }

  /** Gives a role access to a key or range, as in `{ permType: PermissionType.READ, ...prefixRange('app/') }`. */
  async roleGrantPermission(
    name: string,
    permission: MessageInit<Permission>,
    settings?: CallSettings,
  ): Promise<AuthRoleGrantPermissionResponse> {
    const request = AuthRoleGrantPermissionRequest.create({ name, perm: Permission.from(permission) });
    return this.#caller.unary(Service.RoleGrantPermission, request, settings);
  }

  /** Removes the permission that has exactly this `key` and `rangeEnd`. */
  async roleRevokePermission(
    request: MessageInit<AuthRoleRevokePermissionRequest>,
    settings?: CallSettings,
  ): Promise<AuthRoleRevokePermissionResponse> {
    return this.#caller.unary(
      Service.RoleRevokePermission,
      AuthRoleRevokePermissionRequest.from(request),
      settings,
    );
  }
}
