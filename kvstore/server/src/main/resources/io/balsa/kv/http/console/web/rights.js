// What the user may do. The member decides; the page only avoids offering what would be refused.
import { fromBase64 } from './bytes.js';
import { below, covers, within } from './ranges.js';
import { resource } from './resource.js';
import { call, userName } from './session.js';

/** @typedef {import('./ranges.js').Range & { type: 'READ' | 'WRITE' | 'READWRITE' }} Permission */
/** @typedef {{ name: string, permissions: Permission[] }} Role */

/**
 * @typedef {object} Rights
 * @property {boolean} isEnabled whether authentication is on
 * @property {string} version changes with the users and roles
 * @property {Role[]} roles the user's own
 */

/** Reading them needs a quorum. So while they are fresh, the member is known to be up to date. */
export const rights = () => resource('rights', readRights);

/** @type {import('./resource.js').Load<Rights>} */
async function readRights(signal, former) {
  const { enabled = false, authRevision } = await call('auth/status', {}, signal);
  const version = `${enabled} ${authRevision}`;
  if (former?.version === version) {
    return former;
  }
  const name = userName();
  /** @type {{ roles?: string[] }} */
  const { roles = [] } = enabled && name !== null ? await call('auth/user/get', { name }, signal) : {};
  return { isEnabled: enabled, version, roles: await Promise.all(roles.map((role) => readRole(role, signal))) };
}

/**
 * @param {string} name
 * @param {AbortSignal} signal
 * @returns {Promise<Role>}
 */
export async function readRole(name, signal) {
  // The role root permits everything, and needn't be stored.
  /** @type {{ perm?: { permType?: Permission['type'], key?: string, range_end?: string }[] }} */
  const { perm = [] } = name === 'root' ? {} : await call('auth/role/get', { role: name }, signal);
  const permissions = perm.map(({ permType = 'READ', key, range_end }) => ({ type: permType, key: fromBase64(key), end: fromBase64(range_end) }));
  return { name, permissions };
}

/** Whether the user is known to have all permissions, as everyone has without authentication. */
export function isRoot() {
  const { data } = rights();
  return data !== undefined && (!data.isEnabled || data.roles.some(({ name }) => name === 'root'));
}

/**
 * The ranges that the user is known to be allowed to read or to write.
 *
 * @param {'READ' | 'WRITE'} access
 * @returns {import('./ranges.js').Range[]}
 */
export function permitted(access) {
  const all = rights().data?.roles.flatMap(({ permissions }) => permissions) ?? [];
  return isRoot() ? [below('')] : all.filter(({ type }) => type.includes(access));
}

/** @param {import('./ranges.js').Range} range */
export const mayRead = (range) => covers(permitted('READ'), range);

/**
 * Whether the user may change any key of a range. That needs both permissions, because each change compares the key first.
 *
 * @param {import('./ranges.js').Range} range
 */
export const mayChange = (range) => within(permitted('WRITE'), range).some((part) => within(permitted('READ'), part).length > 0);
