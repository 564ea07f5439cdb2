// The folders and keys below a prefix. A page costs the member one short read per entry, however many keys there are.
import { html } from '../lit/lit-html.js';
import { call } from '../api.js';
import { fromBase64, fromLabel, toBase64, toLabel, fromText } from '../bytes.js';
import { leader } from '../cluster.js';
import { count } from '../format.js';
import { ask } from '../parts/dialog.js';
import { refusal } from '../parts/message.js';
import { link, parent } from '../route.js';
import { rangeText, ranges, startOf } from '../session.js';
import { state, update } from '../store.js';

const PAGE = 200;
const FILTER_DELAY_MS = 150;

const list = { folder: null, filter: '', entries: [], next: '', failure: null, isLoaded: false };
let request = 0;
let timer = 0;

/** Opens a folder, and leaves it as it is if it is already open. */
export function openFolder(folder) {
  if (list.folder !== folder) {
    Object.assign(list, { folder, filter: '', entries: [], next: '', failure: null, isLoaded: false });
    load();
  }
}

/** Reads the entries again, unless the user has opened more than a page of them. */
export function refreshFolder() {
  if (list.folder !== null && list.entries.length <= PAGE) {
    load();
  }
}

async function load(limit = PAGE, start = '') {
  const own = ++request;
  const prefix = list.folder + fromLabel(list.filter);
  try {
    const page = await call('balsa/keys', { prefix: toBase64(prefix), start: toBase64(start), limit });
    if (own === request) {
      const entries = (page.entries ?? []).map((entry) => ({ ...entry, key: fromBase64(entry.key) }));
      Object.assign(list, {
        entries: start === '' ? entries : [...list.entries, ...entries],
        next: fromBase64(page.next),
        failure: null,
        isLoaded: true,
      });
    }
  } catch (failure) {
    if (own === request) {
      Object.assign(list, { failure, isLoaded: true });
    }
  }
  update();
}

function filter(event) {
  list.filter = event.target.value;
  clearTimeout(timer);
  timer = setTimeout(load, FILTER_DELAY_MS);
}

/** Enter opens what was typed: a folder if it ends with a slash, otherwise a key. */
function go(event) {
  if (event.key === 'Enter' && list.filter !== '') {
    const key = list.folder + fromLabel(list.filter);
    location.hash = link(key.endsWith('/') ? 'keys' : 'key', key);
  }
}

function create() {
  ask({
    title: 'New key',
    fields: [
      { name: 'key', label: 'Key', value: toLabel(list.folder) },
      { name: 'value', label: 'Value', type: 'area' },
    ],
    action: 'Put',
    run: async ({ key, value }) => {
      const name = fromLabel(key);
      const absent = { key: toBase64(name), target: 'CREATE', result: 'EQUAL', create_revision: 0 };
      const put = { request_put: { key: toBase64(name), value: toBase64(fromText(value.replaceAll('\r\n', '\n'))) } };
      const { succeeded } = await call('kv/txn', { compare: [absent], success: [put] });
      if (!succeeded) {
        throw new Error('The key exists already. Open it to change its value.');
      }
      refreshFolder();
      location.hash = link('key', name);
    },
  });
}

export function crumbs(folder) {
  const parts = [];
  for (let at = folder; at !== ''; at = parent(at)) {
    parts.unshift(at);
  }
  return html`<a href="#/keys">All keys</a> ${parts.map(
    (part) => html`<a href=${link('keys', part)}>${toLabel(part.slice(parent(part).length))}</a>`,
  )}`;
}

export function keys({ route }) {
  return html`<section class="panel list" aria-label="Keys">
    <h1 class="path crumbs">${crumbs(list.folder)}</h1>
    <div class="tools">
      <input type="search" id="filter" aria-label="Starts with" placeholder="Starts with…" autocomplete="off"
        autocapitalize="none" spellcheck="false" .value=${list.filter} @input=${filter} @keydown=${go}>
      <a class="button" href=${link('watch', list.folder)}>Watch</a>
      <button @click=${create}>New key</button>
    </div>
    ${list.failure ? denied() : entries(route)}
  </section>`;
}

function entries(route) {
  if (list.entries.length === 0) {
    return html`<p class="empty">${!list.isLoaded ? 'Reading…' : list.filter ? 'No key starts like this.' : 'There are no keys here.'}</p>`;
  }
  return html`<ul class="entries">
      ${list.entries.map(
        ({ key, folder, version, mod_revision }) => html`<li>
          <a class=${folder ? 'folder' : ''} href=${link(folder ? 'keys' : 'key', key)}
            aria-current=${route.view === 'key' && route.key === key ? 'true' : 'false'}>
            <span>${toLabel(key.slice(list.folder.length)) || '(empty name)'}</span>
            ${folder ? '' : html`<small title="Version ${version}, last changed at revision ${mod_revision}">rev ${count(mod_revision)}</small>`}
          </a>
        </li>`,
      )}
    </ul>
    ${list.next ? html`<button class="more" @click=${() => load(PAGE, list.next)}>Show more</button>` : ''}
    ${leader() ? '' : html`<p class="empty">Without a leader, this may not be the latest state.</p>`}`;
}

/** Users without access to this folder start where they have access. */
function denied() {
  const starts = state.user ? ranges('READ').map((range) => [startOf(range), rangeText(range)]) : [];
  return html`${starts.length > 0 && list.folder === '' ? '' : refusal(list.failure)}
    ${starts.length > 0
      ? html`<p class="empty">You may read:</p>
          <ul class="entries">${starts.map(([start, text]) => html`<li><a href=${link(start === null ? 'key' : 'keys', start ?? fromLabel(text))}><span>${text}</span></a></li>`)}</ul>`
      : ''}`;
}
