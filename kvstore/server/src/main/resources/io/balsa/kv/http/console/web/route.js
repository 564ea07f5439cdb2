// The address of a view: #/overview, #/keys/FOLDER, #/key/KEY, #/watch/PREFIX, #/members, #/access.
import { fromLabel, toLabel } from './notation.js';

const VIEWS = ['overview', 'keys', 'key', 'watch', 'members', 'access'];

/** The current view, and the key or prefix in its address. */
export function route() {
  const [, view = '', label = ''] = /^#\/([a-z]+)(?:\/(.*))?$/s.exec(location.hash) ?? [];
  try {
    const key = fromLabel(decodeURIComponent(label));
    return VIEWS.includes(view) ? { view: view === 'key' && key === '' ? 'keys' : view, key } : { view: 'overview', key: '' };
  } catch {
    return { view: 'overview', key: '' };
  }
}

export function link(view, key = '') {
  return `#/${view}${key === '' ? '' : '/' + encodeURIComponent(toLabel(key)).replaceAll('%2F', '/')}`;
}

/** The folder that contains a key or another folder. A slash at the start of a name belongs to the name. */
export function parent(key) {
  let end = key.lastIndexOf('/', key.length - 2);
  while (end > 0 && key[end - 1] === '/') {
    end--;
  }
  return end > 0 ? key.slice(0, end + 1) : '';
}

/** The folder whose list a route shows, or null. A key that ends with a slash is listed in the folder of the same name. */
export const folderOf = ({ view, key }) => (view === 'keys' ? key : view === 'key' ? parent(`${key}.`) : null);
