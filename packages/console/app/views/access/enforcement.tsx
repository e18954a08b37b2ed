// Whether an API requires a login, and switching that.
import type { VNode } from 'preact';
import type { AccessControl, User } from '../../api/access.ts';
import { session } from '../../api/session.ts';
import type { Api } from '../../state.ts';
import { Button, Checkbox } from '../../ui/controls.tsx';
import { ask, toast } from '../../ui/dialog.tsx';
import { Notice } from '../../ui/layout.tsx';
import { NewPassword, readNewPassword } from './fields.tsx';

interface EnforcementProps {
  readonly api: Api;
  readonly access: AccessControl;
  readonly isEnabled: boolean | undefined;
  readonly users: readonly User[];
}

const EFFECTS: Readonly<Record<Api, string>> = {
  v3: 'Clients without credentials lose access immediately. So do v2 clients, unless v2 authentication is on or the members have --enable-v2=true.',
  v2: 'Clients without credentials keep only the permissions of the role guest.',
};

function askToEnable({ api, access, users }: EnforcementProps): void {
  let hasRoot = users.some(({ name }) => name === 'root');
  const createsRoot = !hasRoot;
  ask({
    title: `Enable ${api} authentication?`,
    body: (
      <>
        <p>{EFFECTS[api]}</p>
        {createsRoot ? (
          <>
            <p class="muted">This also creates the user root, who has full access.</p>
            <NewPassword />
          </>
        ) : (
          <Checkbox name="knows" required>
            I know the password of root, without which this cannot be undone.
          </Checkbox>
        )}
      </>
    ),
    verb: 'Enable',
    isDestructive: true,
    async submit(field) {
      const password = readNewPassword(field);
      // An earlier attempt may have got as far as creating the user.
      if (createsRoot) await (hasRoot ? access.setPassword : access.addUser)('root', password);
      hasRoot = true;
      await access.enable();
      toast.set(`Enabled ${api} authentication`);
      if (createsRoot) await access.signIn('root', password);
    },
  });
}

function askToDisable({ api, access }: EnforcementProps): void {
  ask({
    title: `Disable ${api} authentication?`,
    body: (
      <p>
        Anyone who reaches the cluster may then be able to read and change every {api} key. The users and
        roles are kept.
      </p>
    ),
    verb: 'Disable',
    isDestructive: true,
    submit: () => access.disable().then(() => toast.set(`Disabled ${api} authentication`)),
  });
}

export function Enforcement(props: EnforcementProps): VNode {
  // etcd 3.4 does not tell, but a user can sign in only while authentication is on.
  const { api, isEnabled = session.value.user !== undefined } = props;
  return isEnabled ? (
    <Notice
      tone="info"
      title={`${api} authentication is on`}
      actions={<Button onClick={() => askToDisable(props)}>Disable authentication</Button>}
    >
      These permissions are enforced.
    </Notice>
  ) : (
    <Notice
      tone="warn"
      title={`${api} authentication ${props.isEnabled === false ? 'is' : 'may be'} off`}
      actions={<Button onClick={() => askToEnable(props)}>Enable authentication</Button>}
    >
      These permissions are enforced only while it is on.
    </Notice>
  );
}
