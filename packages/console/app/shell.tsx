// Navigation, keyboard shortcuts and signing in.
import type { VNode } from 'preact';
import { useEffect, useLayoutEffect } from 'preact/hooks';
import { needsSignIn, renewal } from './api/gateway.ts';
import { status } from './api/health.ts';
import { session, signIn, signOut } from './api/session.ts';
import { link, mayLeave, type Route, route, useShared, visit } from './state.ts';
import { Connection, Outage } from './ui/cluster-state.tsx';
import { Button } from './ui/controls.tsx';
import { Credentials, Dialog, Failures, Overlays } from './ui/dialog.tsx';
import { Icon, type IconName } from './ui/icon.tsx';
import { Empty } from './ui/layout.tsx';
import { askV2Credentials } from './ui/load-state.tsx';
import { AccessView } from './views/access/access.tsx';
import { ActivityView } from './views/activity/activity.tsx';
import { ClusterView } from './views/cluster/cluster.tsx';
import { KeysView } from './views/keys/keys.tsx';
import { LeasesView } from './views/leases.tsx';
import { MaintenanceView } from './views/maintenance.tsx';
import { RecipesView } from './views/recipes/recipes.tsx';
import { WatchView } from './views/watch.tsx';

interface PageLink {
  readonly name: string;
  readonly title: string;
  readonly icon: IconName;
  readonly View: (props: { readonly route: Route }) => VNode;
}

const PAGES: readonly PageLink[] = [
  { name: 'cluster', title: 'Cluster', icon: 'cluster', View: ClusterView },
  { name: 'keys', title: 'Keys', icon: 'folder', View: KeysView },
  { name: 'watch', title: 'Watch', icon: 'pulse', View: WatchView },
  { name: 'leases', title: 'Leases', icon: 'clock', View: LeasesView },
  { name: 'locks', title: 'Locks and queues', icon: 'lock', View: RecipesView },
  { name: 'access', title: 'Users and roles', icon: 'user', View: AccessView },
  { name: 'maintenance', title: 'Maintenance', icon: 'sliders', View: MaintenanceView },
  { name: 'activity', title: 'Activity', icon: 'bars', View: ActivityView },
];

function handleShortcut(event: KeyboardEvent): void {
  const isTyping =
    (event.target as Element).matches('input, textarea, select, .editor') ||
    document.querySelector('dialog[open]');
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  const page = PAGES[Number(event.key) - 1];
  if (page !== undefined) location.assign(link(page.name));
  if (event.key === '/') {
    event.preventDefault();
    document.querySelector<HTMLElement>('.search input')?.focus();
  }
}

function toggleTheme(): void {
  const { style } = document.documentElement;
  const isDark = style.colorScheme
    ? style.colorScheme === 'dark'
    : matchMedia('(prefers-color-scheme: dark)').matches;
  style.colorScheme = isDark ? 'light' : 'dark';
  localStorage.setItem('theme', style.colorScheme);
}

function SignIn(): VNode | null {
  if (!useShared(needsSignIn)) return null;
  const { user } = session.value;
  const hint = user
    ? 'Your session has expired. Unsaved changes are kept if you sign in as the same user.'
    : 'This cluster requires authentication.';
  const submit = (field: (name: string) => string): Promise<void> => signIn(field('user'), field('password'));
  return (
    <Dialog
      form={{
        title: 'Sign in to Quorate',
        body: (
          <>
            <Outage />
            <Credentials hint={hint} user={user} />
          </>
        ),
        isReadOnly: true,
        verb: 'Sign in',
        submit,
      }}
    />
  );
}

function Frame(): VNode {
  const current = useShared(route);
  const { user, v2 } = useShared(session);
  const page = PAGES.find(({ name }) => name === current.page);
  // The Cluster page shows the findings in full.
  const showsFindings = useShared(status).health !== undefined && current.page === 'cluster';
  useEffect(() => addEventListener('keydown', handleShortcut), []);
  useEffect(() => {
    document.title = `${page?.title ?? 'Not found'} · Quorate`;
  }, [page]);
  // On the Keys page the parameters only select a key. Elsewhere they preset a filter.
  const view = `${current.page} ${current.api} ${current.page === 'keys' ? '' : current.params}`;
  useLayoutEffect(() => void scrollTo(0, 0), [view]);
  return (
    <div class="shell">
      <aside>
        <a class="brand" href={link('cluster')}>
          <img src="logo.svg" alt="" width="28" height="28" />
          Quorate
        </a>
        <nav>
          {PAGES.map(({ name, title, icon }, index) => (
            <a key={name} href={link(name)} aria-label={title} aria-current={name === current.page && 'page'}>
              <Icon name={icon} />
              <span class="grow">{title}</span>
              <kbd>{index + 1}</kbd>
            </a>
          ))}
        </nav>
        <footer>
          <Connection />
          <Button kind="quiet" icon="theme" onClick={toggleTheme}>
            Switch theme
          </Button>
          {current.api === 'v2' && (
            <Button kind="quiet" icon="user" onClick={askV2Credentials}>
              v2 user: {v2?.user ?? 'default'}
            </Button>
          )}
          {renewal.value && (
            <p class="connection">
              <Icon name="user" />
              {user}
            </p>
          )}
          {!renewal.value && (user ?? v2) && (
            <Button kind="quiet" icon="exit" onClick={() => mayLeave() && signOut()}>
              Sign out {user}
            </Button>
          )}
        </footer>
      </aside>
      <main>
        {!showsFindings && <Outage hasLink />}
        <Failures />
        {page ? (
          <page.View key={view} route={current} />
        ) : (
          <Empty icon="search" title="Page not found">
            Choose a page from the menu.
          </Empty>
        )}
      </main>
      <Overlays />
    </div>
  );
}

export function Shell(): VNode {
  return (
    <>
      <Frame key={useShared(visit)} />
      <SignIn />
    </>
  );
}
