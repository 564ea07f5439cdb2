// The address of a view: #/overview, #/keys/FOLDER, #/key/KEY, #/watch/PREFIX, #/members, #/access.
import { fromLabel, toLabel } from './bytes.js';

const VIEWS = ['overview', 'keys', 'key', 'watch', 'members', 'access'];

export function parse(hash) {
  const [, view = '', label = ''] = /^#\/([a-z]+)(?:\/(.*))?$/s.exec(hash) ?? [];
  try {
    return VIEWS.includes(view) ? { view, key: fromLabel(decodeURIComponent(label)) } : { view: 'overview', key: '' };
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
