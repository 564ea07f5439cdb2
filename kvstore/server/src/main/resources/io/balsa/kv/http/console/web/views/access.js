// Users, roles and their permissions.
import { html } from '../lit/lit-html.js';
import { endOfPrefix, toBase64 } from '../bytes.js';
import { isStale, mayBeBehind } from '../cluster.js';
import { moment } from '../format.js';
import { nameLabel, rangeLabel } from '../notation.js';
import { ask } from '../parts/dialog.js';
import { known, notice } from '../parts/message.js';
import { resource } from '../resource.js';
import { isRoot, readRole, rights } from '../rights.js';
import { call, change, endLogin, userName } from '../session.js';

const ACCESS = { READ: 'read', WRITE: 'write', READWRITE: 'read and write' };

/** Reads all users and roles. A user without the role root may read only the own ones, which the page already has. */
async function readDirectory(own, signal) {
  if (!isRoot()) {
    return { users: [{ name: userName(), roles: own.roles.map(({ name }) => name) }], roles: own.roles };
  }
  const { users: userNames = [] } = await call('auth/user/list', {}, signal);
  const { roles: roleNames = [] } = await call('auth/role/list', {}, signal);
  const readUser = async (name) => ({ name, roles: (await call('auth/user/get', { name }, signal)).roles ?? [] });
  return {
    users: await Promise.all(userNames.map(readUser)),
    roles: await Promise.all(roleNames.map((name) => readRole(name, signal))),
  };
}

/** Opens a dialog whose action is a single call. */
const askToChange = ({ path, body, ...dialog }) => ask({ ...dialog, run: async (values) => void (await change(path, body(values))) });

const addUser = () =>
  askToChange({
    title: 'Add a user',
    fields: [{ name: 'name', label: 'Name' }, { name: 'password', label: 'Password', type: 'password' }],
    action: 'Add',
    path: 'auth/user/add',
    body: (values) => values,
  });

const setPassword = (name) =>
  askToChange({
    title: `Change the password of ${nameLabel(name)}`,
    fields: [{ name: 'password', label: 'New password', type: 'password' }],
    action: 'Change',
    path: 'auth/user/changepw',
    body: ({ password }) => ({ name, password }),
  });

const deleteUser = (name) =>
  askToChange({
    title: `Delete the user ${nameLabel(name)}?`,
    text: 'Programs that log in with this name lose their access.',
    action: 'Delete',
    isDangerous: true,
    path: 'auth/user/delete',
    body: () => ({ name }),
  });

const grantRole = (user, roles) =>
  askToChange({
    title: `Give a role to ${nameLabel(user)}`,
    fields: [{ name: 'role', label: 'Role', type: 'select', options: roles.map((role) => [role, nameLabel(role)]) }],
    action: 'Give',
    path: 'auth/user/grant',
    body: ({ role }) => ({ user, role }),
  });

const revokeRole = (name, role) =>
  askToChange({
    title: `Take the role ${nameLabel(role)} from ${nameLabel(name)}?`,
    action: 'Take',
    isDangerous: true,
    path: 'auth/user/revoke',
    body: () => ({ name, role }),
  });

const addRole = () =>
  askToChange({
    title: 'Add a role',
    fields: [{ name: 'name', label: 'Name' }],
    action: 'Add',
    path: 'auth/role/add',
    body: (values) => values,
  });

const deleteRole = (role) =>
  askToChange({
    title: `Delete the role ${nameLabel(role)}?`,
    text: 'Its users lose the permissions that they have through this role.',
    action: 'Delete',
    isDangerous: true,
    path: 'auth/role/delete',
    body: () => ({ role }),
  });

const grantPermission = (name) =>
  askToChange({
    title: `Give ${nameLabel(name)} a permission`,
    fields: [
      { name: 'permType', label: 'Access', type: 'select', options: Object.entries(ACCESS) },
      { name: 'key', label: 'Key or prefix', type: 'key', required: false, hint: 'An empty prefix means all keys.' },
      { name: 'prefix', label: 'All keys that start like this', type: 'checkbox', value: true },
    ],
    action: 'Give',
    path: 'auth/role/grant',
    body: ({ permType, key, prefix }) => {
      if (key === '' && !prefix) {
        throw new Error('Name a key, or choose all keys that start like this.');
      }
      return { name, perm: { permType, key: toBase64(key || '\0'), range_end: prefix ? toBase64(endOfPrefix(key)) : '' } };
    },
  });

const revokePermission = (role, permission) =>
  askToChange({
    title: `Take the permission for ${rangeLabel(permission)} from ${nameLabel(role)}?`,
    action: 'Take',
    isDangerous: true,
    path: 'auth/role/revoke',
    body: () => ({ role, key: toBase64(permission.key), range_end: toBase64(permission.end) }),
  });

function toggle(isEnabled) {
  ask({
    title: isEnabled ? 'Turn authentication off?' : 'Turn authentication on?',
    text: isEnabled
      ? 'Everyone who can reach a client port may then read and change everything.'
      : 'Every client then needs a user and a password, also this page. Clients without them stop working at once.',
    action: isEnabled ? 'Turn off' : 'Turn on',
    isDangerous: true,
    run: async () => {
      await change(isEnabled ? 'auth/disable' : 'auth/enable');
      if (!isEnabled) {
        endLogin('Authentication is on. Log in to continue.');
      }
    },
  });
}

export const access = () => html`<h1 class="hidden">Access</h1> ${known(rights(), sections)}`;

function sections(own) {
  const isCurrent = !isStale() && !mayBeBehind();
  const directory = resource('directory', (signal) => readDirectory(own, signal), own.version);
  const none = (what) => html`<p class="empty">There ${isCurrent ? 'are' : 'were'} no ${what}.</p>`;
  const formerly = `At ${moment(rights().readAt)}, it was ${own.isEnabled ? 'on' : 'off'}. This member can’t confirm that with a majority.`;
  return html`<div class="tools status">
      ${!isCurrent
        ? notice('plain', 'Whether authentication is on is unknown.', formerly)
        : own.isEnabled
          ? notice('ok', 'Authentication is on.', 'Every client needs a user.')
          : notice('warn', 'Authentication is off.', 'Everyone who can reach a client port may read and change everything.')}
      ${isRoot() && isCurrent ? html`<button @click=${() => toggle(own.isEnabled)}>Turn ${own.isEnabled ? 'off' : 'on'}</button>` : ''}
    </div>
    ${known(directory, (data) => html`<div class="panels halves">${users(data, own.isEnabled, none)} ${roles(data, none)}</div>`)}`;
}

const chip = (text, label, remove) => html`<span class="chip">${text}
  ${isRoot() && remove ? html`<button aria-label=${label} title=${label} @click=${remove}>×</button>` : ''}</span>`;

function users(directory, isEnabled, none) {
  const roleNames = [...new Set([...directory.roles.map(({ name }) => name), 'root'])];
  const user = ({ name, roles: own }) => {
    // While authentication is on, the user root must exist and keep its role.
    const isNeeded = isEnabled && name === 'root';
    const missing = roleNames.filter((role) => !own.includes(role));
    const revoke = (role) => (isNeeded && role === 'root' ? null : () => revokeRole(name, role));
    return html`<li>
      <div class="tools">
        <strong>${nameLabel(name)}</strong>
        ${isRoot() ? html`<button class="quiet" @click=${() => setPassword(name)}>Password</button>` : ''}
        ${isRoot() && !isNeeded ? html`<button class="quiet danger" @click=${() => deleteUser(name)}>Delete</button>` : ''}
      </div>
      ${own.map((role) => chip(nameLabel(role), `Take the role ${nameLabel(role)} from ${nameLabel(name)}`, revoke(role)))}
      ${isRoot() && missing.length > 0 ? html`<button class="quiet" @click=${() => grantRole(name, missing)}>+ role</button>` : ''}
    </li>`;
  };
  return html`<section class="panel">
    <div class="tools"><h2>Users</h2>${isRoot() ? html`<button @click=${addUser}>Add a user</button>` : ''}</div>
    ${directory.users.length === 0 ? none('users') : ''}
    <ul class="grants">${directory.users.map(user)}</ul>
    ${isRoot() ? '' : html`<p class="empty">Only users with the role root see other users and roles.</p>`}
  </section>`;
}

function roles(directory, none) {
  const permission = (name, one) =>
    chip(html`${ACCESS[one.type]} <code>${rangeLabel(one)}</code>`, `Take the permission for ${rangeLabel(one)} from ${nameLabel(name)}`, () => revokePermission(name, one));
  return html`<section class="panel">
    <div class="tools"><h2>Roles</h2>${isRoot() ? html`<button @click=${addRole}>Add a role</button>` : ''}</div>
    ${directory.roles.length === 0 ? none(isRoot() ? 'roles' : 'roles for you') : ''}
    <ul class="grants">
      ${directory.roles.map(
        ({ name, permissions }) => html`<li>
          <div class="tools">
            <strong>${nameLabel(name)}</strong>
            ${isRoot() && name !== 'root' ? html`<button class="quiet danger" @click=${() => deleteRole(name)}>Delete</button>` : ''}
          </div>
          ${name === 'root' ? html`<span class="chip">everything</span>` : permissions.map((one) => permission(name, one))}
          ${isRoot() && name !== 'root' ? html`<button class="quiet" @click=${() => grantPermission(name)}>+ permission</button>` : ''}
        </li>`,
      )}
    </ul>
  </section>`;
}
