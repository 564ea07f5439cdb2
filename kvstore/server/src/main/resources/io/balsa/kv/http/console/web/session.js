// The user who is logged in, and what this user may do.
import { ApiError, call, hasToken, setToken } from './api.js';
import { endOfPrefix, fromBase64, rangeLabel } from './bytes.js';
import { state, update } from './store.js';

const NAME = 'balsa-user';

export async function logIn(name, password) {
  setToken(null);
  const { token } = await call('auth/authenticate', { name, password });
  setToken(token);
  sessionStorage.setItem(NAME, name);
}

/** Without a reason, the user has asked for it, and the token is also ended on all members. */
export function logOut(reason = '') {
  if (reason === '' && hasToken()) {
    call('balsa/logout').catch((failure) => {
      if (!failure.needsLogin && !hasToken()) {
        update({ login: { reason: 'The cluster hasn’t confirmed the logout. Your token may stay valid until it expires.' } });
      }
    });
  }
  setToken(null);
  sessionStorage.removeItem(NAME);
  update({ user: null, login: { reason }, status: null });
}

/** The name of the user who has logged in, or null. */
export const userName = () => (hasToken() ? sessionStorage.getItem(NAME) : null);

let loading = null;

/** Reads the user's roles and permissions unless they are known. This fails without a quorum, so each poll tries again. */
export function loadUser() {
  loading ??= readUser().catch(() => {}).finally(() => (loading = null));
  return loading;
}

async function readUser() {
  const name = userName();
  if (name === null || state.user) {
    return;
  }
  const { roles = [] } = await call('auth/user/get', { name });
  const permissions = [];
  for (const role of roles) {
    try {
      permissions.push(...((await call('auth/role/get', { role })).perm ?? []));
    } catch (failure) {
      if (!(failure instanceof ApiError) || role !== 'root') {
        throw failure;
      }
    }
  }
  if (name === userName()) {
    update({ user: { name, roles, permissions: permissions.map(decoded) } });
  }
}

export const decoded = ({ permType = 'READ', key, range_end }) => ({
  type: permType,
  key: fromBase64(key),
  end: fromBase64(range_end),
});

export const isRoot = () => state.user === null || state.user.roles.includes('root');

/** The ranges that the user may read (READ) or change (WRITE), without those that are part of another one. */
export function ranges(access) {
  const all = state.user.permissions.filter(({ type }) => type.includes(access));
  const isWithin = (inner, outer) =>
    inner !== outer && startOf(outer) !== null && inner.key.startsWith(outer.key) && inner.key !== outer.key;
  return all.filter((range) => !all.some((other) => isWithin(range, other)));
}

export const rangeText = ({ key, end }) => rangeLabel(key, end);

/** The folder or key at which the user can start to browse a range. */
export const startOf = ({ key, end }) => (end !== '' && end === endOfPrefix(key) ? key : null);
