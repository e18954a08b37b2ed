// Users, roles and permissions.
import type { VNode } from 'preact';
import {
  type AccessControl,
  RIGHTS,
  type Right,
  type Role,
  type User,
  v2Access,
  v3Access,
} from '../../api/access.ts';
import { useLoad } from '../../hooks.ts';
import { type Route, servesV2, useShared } from '../../state.ts';
import { ApiChoice, Button, Field, Select } from '../../ui/controls.tsx';
import { ask } from '../../ui/dialog.tsx';
import { Badge, Card, Empty, Page, Table } from '../../ui/layout.tsx';
import { Show } from '../../ui/load-state.tsx';
import { Enforcement } from './enforcement.tsx';
import { NewPassword, readName, readNewPassword } from './fields.tsx';

interface AccessProps {
  readonly access: AccessControl;
  readonly users: readonly User[];
  readonly roles: readonly Role[];
}

interface RemovalProps {
  readonly verb: 'Delete' | 'Revoke';
  readonly what: string;
  readonly submit: () => Promise<unknown>;
}

function Removal({ verb, what, submit }: RemovalProps): VNode {
  const label = `${verb} ${what}`;
  const confirm = (): void =>
    ask({
      title: `${label}?`,
      body: <p>Clients that depend on it lose access immediately.</p>,
      verb,
      isDestructive: true,
      submit,
    });
  if (verb === 'Revoke') return <Button kind="quiet" icon="close" label={label} onClick={confirm} />;
  return (
    <Button kind="danger" label={label} onClick={confirm}>
      Delete
    </Button>
  );
}

function Users({ access, users, roles }: AccessProps): VNode {
  const add = (): void =>
    ask({
      title: 'New user',
      body: (
        <>
          <Field label="Name" name="name" />
          <NewPassword />
        </>
      ),
      verb: 'Create',
      submit: (field) => access.addUser(readName(field), readNewPassword(field)),
    });
  const setPassword = ({ name }: User): void =>
    ask({
      title: `Set the password of ${name}`,
      body: <NewPassword />,
      verb: 'Save',
      submit: (field) => access.setPassword(name, readNewPassword(field)),
    });
  const grantable = (user: User): string[] =>
    [...new Set([...roles.map(({ name }) => name), 'root'])].filter((role) => !user.roles.includes(role));
  const grant = (user: User): void =>
    ask({
      title: `Grant a role to ${user.name}`,
      body: (
        <Select
          label="Role"
          name="role"
          options={[['', 'Choose a role'], ...grantable(user).map((role) => [role, role] as const)]}
        />
      ),
      verb: 'Grant',
      submit: (field) => access.grantRole(user.name, field('role')),
    });
  const rows = users.map((user) => (
    <tr key={user.name}>
      <td class="owner">
        <b>{user.name}</b>
      </td>
      <td>
        <div class="row grants">
          {user.roles.map((role) => (
            <Badge key={role} tone="info">
              {role}
              <Removal
                verb="Revoke"
                what={`${role} from ${user.name}`}
                submit={() => access.revokeRole(user.name, role)}
              />
            </Badge>
          ))}
        </div>
      </td>
      <td class="actions">
        <Button onClick={() => grant(user)}>Grant role</Button>
        <Button onClick={() => setPassword(user)}>Set password</Button>
        <Removal verb="Delete" what={`user ${user.name}`} submit={() => access.deleteUser(user.name)} />
      </td>
    </tr>
  ));
  return (
    <Card
      title="Users"
      actions={
        <Button icon="plus" onClick={add}>
          New user
        </Button>
      }
    >
      {rows.length > 0 ? (
        <Table columns={['Name', 'Roles', '']}>{rows}</Table>
      ) : (
        <Empty icon="user" title="No users">
          Start with a user named root.
        </Empty>
      )}
    </Card>
  );
}

function Roles({ access, roles }: AccessProps): VNode {
  const add = (): void =>
    ask({
      title: 'New role',
      body: <Field label="Name" name="name" />,
      verb: 'Create',
      submit: (field) => access.addRole(readName(field)),
    });
  const grant = (role: string): void =>
    ask({
      title: `Grant a permission to ${role}`,
      body: (
        <>
          <Select label="Access" name="right" options={Object.entries(RIGHTS)} />
          <Select
            label="Scope"
            name="scope"
            options={[
              ['prefix', 'a prefix (empty for all keys)'],
              ['key', 'one key'],
            ]}
          />
          <Field label="Key or prefix" name="key" optional />
        </>
      ),
      verb: 'Grant',
      submit: (field) =>
        access.grantPermission(
          role,
          field('right') as Right,
          field('scope') as 'prefix' | 'key',
          field('key'),
        ),
    });
  const rows = roles.map(({ name, permissions }) => (
    <tr key={name}>
      <td class="owner">
        <b>{name}</b>
      </td>
      <td>
        <div class="row grants">
          {name === 'root' ? (
            <span class="muted">Full access</span>
          ) : (
            permissions.map(({ right, keys, revoke }) => (
              <Badge key={right + keys}>
                {RIGHTS[right]} <b class="mono">{keys}</b>
                <Removal verb="Revoke" what={`${keys} from ${name}`} submit={revoke} />
              </Badge>
            ))
          )}
        </div>
      </td>
      <td class="actions">
        {name !== 'root' && (
          <>
            <Button onClick={() => grant(name)}>Grant permission</Button>
            <Removal verb="Delete" what={`role ${name}`} submit={() => access.deleteRole(name)} />
          </>
        )}
      </td>
    </tr>
  ));
  return (
    <Card
      title="Roles"
      actions={
        <Button icon="plus" onClick={add}>
          New role
        </Button>
      }
    >
      {rows.length > 0 ? (
        <Table columns={['Name', 'Permissions', '']}>{rows}</Table>
      ) : (
        <Empty icon="lock" title="No roles">
          A role gives its users access to keys.
        </Empty>
      )}
    </Card>
  );
}

export function AccessView({ route }: { readonly route: Route }): VNode {
  const access = route.api === 'v2' ? v2Access : v3Access;
  const hasV2 = useShared(servesV2);
  const loaded = useLoad(
    () => Promise.all([access.isEnabled(), access.users(), access.roles()]),
    [],
    // A change of the v3 users reloads every view.
    route.api === 'v2' ? 'poll' : undefined,
  );
  return (
    <Page
      title="Users and roles"
      summary={hasV2 ? 'The v3 and v2 APIs have separate users.' : 'Who may read and write which keys.'}
      actions={<ApiChoice route={route} />}
    >
      <Show of={loaded}>
        {([isEnabled, users, roles]) => (
          <>
            <Enforcement api={route.api} access={access} isEnabled={isEnabled} users={users} />
            <Users access={access} users={users} roles={roles} />
            <Roles access={access} users={users} roles={roles} />
          </>
        )}
      </Show>
    </Page>
  );
}
