// Users, roles and their permissions.
import { html } from '../lit/lit-html.js';
import { call } from '../api.js';
import { endOfPrefix, fromLabel, toBase64 } from '../bytes.js';
import { ask } from '../parts/dialog.js';
import { notice, refusal } from '../parts/message.js';
import { decoded, isRoot, logOut, rangeText } from '../session.js';
import { state, update } from '../store.js';

const ACCESS = { READ: 'read', WRITE: 'write', READWRITE: 'read and write' };

const directory = { isEnabled: false, users: [], roles: [], failure: null, isLoaded: false };

export async function openAccess() {
  try {
    const { enabled = false } = await call('auth/status');
    const names = isRoot() ? ((await call('auth/user/list')).users ?? []) : [state.user.name];
    const users = await Promise.all(
      names.map(async (name) => ({ name, roles: (await call('auth/user/get', { name })).roles ?? [] })),
    );
    const roleNames = isRoot() ? ((await call('auth/role/list')).roles ?? []) : users[0].roles;
    const roles = await Promise.all(
      roleNames.map(async (role) => ({ name: role, permissions: ((await call('auth/role/get', { role })).perm ?? []).map(decoded) })),
    );
    Object.assign(directory, { isEnabled: enabled, users, roles, failure: null, isLoaded: true });
  } catch (failure) {
    Object.assign(directory, { failure, isLoaded: true });
  }
  update();
}

/** Opens a dialog whose action is a single call. */
function change({ path, body, ...dialog }) {
  ask({
    ...dialog,
    run: async (values) => {
      await call(path, body(values));
      await openAccess();
    },
  });
}

const addUser = () =>
  change({
    title: 'Add a user',
    fields: [{ name: 'name', label: 'Name' }, { name: 'password', label: 'Password', type: 'password' }],
    action: 'Add',
    path: 'auth/user/add',
    body: (values) => values,
  });

const setPassword = (name) =>
  change({
    title: `Change the password of ${name}`,
    fields: [{ name: 'password', label: 'New password', type: 'password' }],
    action: 'Change',
    path: 'auth/user/changepw',
    body: ({ password }) => ({ name, password }),
  });

const deleteUser = (name) =>
  change({
    title: `Delete the user ${name}?`,
    text: 'Programs that log in with this name lose their access.',
    action: 'Delete',
    isDangerous: true,
    path: 'auth/user/delete',
    body: () => ({ name }),
  });

const grantRole = (user, roles) =>
  change({
    title: `Give a role to ${user}`,
    fields: [{ name: 'role', label: 'Role', type: 'select', options: roles.map((role) => [role, role]) }],
    action: 'Give',
    path: 'auth/user/grant',
    body: ({ role }) => ({ user, role }),
  });

const revokeRole = (name, role) =>
  change({
    title: `Take the role ${role} from ${name}?`,
    action: 'Take',
    isDangerous: true,
    path: 'auth/user/revoke',
    body: () => ({ name, role }),
  });

const addRole = () =>
  change({
    title: 'Add a role',
    fields: [{ name: 'name', label: 'Name' }],
    action: 'Add',
    path: 'auth/role/add',
    body: (values) => values,
  });

const deleteRole = (role) =>
  change({
    title: `Delete the role ${role}?`,
    text: 'Its users lose the permissions that they have through this role.',
    action: 'Delete',
    isDangerous: true,
    path: 'auth/role/delete',
    body: () => ({ role }),
  });

const grantPermission = (name) =>
  change({
    title: `Give ${name} a permission`,
    fields: [
      { name: 'permType', label: 'Access', type: 'select', value: 'READWRITE', options: Object.entries(ACCESS) },
      { name: 'key', label: 'Key or prefix', required: false, hint: 'Leave it empty for all keys.' },
      { name: 'prefix', label: 'All keys that start like this', type: 'checkbox', value: true },
    ],
    action: 'Give',
    path: 'auth/role/grant',
    body: ({ permType, key, prefix }) => {
      const start = fromLabel(key);
      const range_end = start === '' || prefix ? toBase64(endOfPrefix(start)) : '';
      return { name, perm: { permType, key: toBase64(start || '\0'), range_end } };
    },
  });

const revokePermission = (role, permission) =>
  change({
    title: `Take the permission for ${rangeText(permission)} from ${role}?`,
    action: 'Take',
    isDangerous: true,
    path: 'auth/role/revoke',
    body: () => ({ role, key: toBase64(permission.key), range_end: toBase64(permission.end) }),
  });

function toggle() {
  const { isEnabled } = directory;
  ask({
    title: isEnabled ? 'Turn authentication off?' : 'Turn authentication on?',
    text: isEnabled
      ? 'Everyone who can reach a client port may then read and change everything.'
      : 'Every client then needs a user and a password, also this page. Clients without them stop working at once.',
    action: isEnabled ? 'Turn off' : 'Turn on',
    isDangerous: true,
    run: async () => {
      await call(isEnabled ? 'auth/disable' : 'auth/enable');
      if (isEnabled) {
        await openAccess();
      } else {
        logOut('Authentication is on. Log in to continue.');
      }
    },
  });
}

export function access() {
  if (!directory.isLoaded) {
    return html`<p class="empty">Reading…</p>`;
  }
  const { isEnabled, failure } = directory;
  return html`<h1 class="hidden">Access</h1>
    ${refusal(failure)}
    <div class="tools status">
      ${isEnabled
        ? notice('ok', 'Authentication is on.', 'Every client needs a user.')
        : notice('warn', 'Authentication is off.', 'Everyone who can reach a client port may read and change everything.')}
      ${isRoot() ? html`<button @click=${toggle}>Turn ${isEnabled ? 'off' : 'on'}</button>` : ''}
    </div>
    <div class="panels halves">${users()} ${roles()}</div>`;
}

const chip = (text, label, remove) => html`<span class="chip">${text}
  ${isRoot() ? html`<button aria-label=${label} title=${label} @click=${remove}>×</button>` : ''}</span>`;

function users() {
  const names = ['root', ...directory.roles.map(({ name }) => name)].filter((name, at, all) => all.indexOf(name) === at);
  return html`<section class="panel">
    <div class="tools"><h2>Users</h2>${isRoot() ? html`<button @click=${addUser}>Add a user</button>` : ''}</div>
    ${directory.users.length === 0 ? html`<p class="empty">There are no users.</p>` : ''}
    <ul class="grants">
      ${directory.users.map(
        ({ name, roles: own }) => html`<li>
          <div class="tools">
            <strong>${name}</strong>
            <button class="quiet" @click=${() => setPassword(name)}>Password</button>
            ${isRoot() ? html`<button class="quiet danger" @click=${() => deleteUser(name)}>Delete</button>` : ''}
          </div>
          ${own.map((role) => chip(role, `Take the role ${role} from ${name}`, () => revokeRole(name, role)))}
          ${isRoot() ? html`<button class="quiet" @click=${() => grantRole(name, names.filter((role) => !own.includes(role)))}>+ role</button>` : ''}
        </li>`,
      )}
    </ul>
  </section>`;
}

function roles() {
  return html`<section class="panel">
    <div class="tools"><h2>Roles</h2>${isRoot() ? html`<button @click=${addRole}>Add a role</button>` : ''}</div>
    ${directory.roles.length === 0 ? html`<p class="empty">There are no roles.</p>` : ''}
    <ul class="grants">
      ${directory.roles.map(
        ({ name, permissions }) => html`<li>
          <div class="tools">
            <strong>${name}</strong>
            ${isRoot() && name !== 'root' ? html`<button class="quiet danger" @click=${() => deleteRole(name)}>Delete</button>` : ''}
          </div>
          ${name === 'root'
            ? html`<span class="chip">everything</span>`
            : permissions.map((one) =>
                chip(html`${ACCESS[one.type]} <code>${rangeText(one)}</code>`, `Take the permission for ${rangeText(one)} from ${name}`, () => revokePermission(name, one)),
              )}
          ${isRoot() && name !== 'root' ? html`<button class="quiet" @click=${() => grantPermission(name)}>+ permission</button>` : ''}
        </li>`,
      )}
    </ul>
  </section>`;
}
