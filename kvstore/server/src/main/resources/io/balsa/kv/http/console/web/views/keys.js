// The folders and keys below a prefix. A page costs the member one short read per entry, however many keys there are.
import { html } from '../lit/lit-html.js';
import { endOfPrefix, fromBase64, toBase64 } from '../bytes.js';
import { storeVersion } from '../cluster.js';
import { count } from '../format.js';
import { fromLabel, rangeLabel, toLabel } from '../notation.js';
import { update } from '../page.js';
import { ask } from '../parts/dialog.js';
import { behindNotice, known, refusal } from '../parts/message.js';
import { below, within } from '../ranges.js';
import { resource, whileShown } from '../resource.js';
import { mayChange, mayRead, permitted, rights } from '../rights.js';
import { folderOf, link, parent } from '../route.js';
import { call, change } from '../session.js';

const PAGE = 200;
const ENTRIES_PER_CALL = 1000;
const FILTER_DELAY_MS = 150;

/** What the user has done in a folder: the text in the search field, the part of it that applies, and how far the page is scrolled. */
const choicesIn = (folder) => whileShown(`folder ${folder}`, () => ({ typed: '', filter: '', timer: 0, scrollY: 0 }));

/** Runs a rendering that stays in the folder. A narrow window shows either the list or a key, and returns to the place in the list. */
export function keepPlace(folder, render) {
  const choices = choicesIn(folder);
  const showsList = () => document.querySelector('.list')?.offsetParent != null;
  if (showsList()) {
    choices.scrollY = scrollY;
  }
  render();
  scrollTo(0, showsList() ? choices.scrollY : 0);
}

/** Reads the first entries of a folder, always from its beginning, so that all of them follow the store. */
async function readFolder(prefix, wanted, signal) {
  const entries = [];
  let start = '';
  do {
    const limit = Math.min(wanted - entries.length, ENTRIES_PER_CALL);
    const page = await call('balsa/keys', { prefix: toBase64(prefix), start, limit }, signal);
    entries.push(...(page.entries ?? []));
    start = page.next ?? '';
  } while (start !== '' && entries.length < wanted);
  return { entries, hasMore: start !== '' };
}

/** Reads the first keys of a range that is no folder. */
async function readRange({ key, end }, limit, signal) {
  const request = { key: toBase64(key), range_end: toBase64(end), limit, keys_only: true, serializable: true };
  const { kvs = [], more = false } = await call('kv/range', request, signal);
  return { entries: kvs, hasMore: more };
}

/** Returns the resource of a list that grows by pages, and the function that adds a page. */
function paged(id, read) {
  const list = whileShown(`length of ${id}`, () => ({ wanted: PAGE }));
  const version = storeVersion();
  const showMore = () => {
    list.wanted += PAGE;
    update();
  };
  return [resource(id, (signal) => read(list.wanted, signal), version && `${version} ${list.wanted}`), showMore];
}

function filter(event, choices) {
  choices.typed = event.target.value;
  clearTimeout(choices.timer);
  choices.timer = setTimeout(() => {
    choices.filter = fromLabel(choices.typed);
    update();
  }, FILTER_DELAY_MS);
  update();
}

/** Enter opens what was typed: a folder if it ends with a slash, otherwise a key. */
function go(event, folder) {
  if (event.key === 'Enter' && event.target.value !== '') {
    const key = folder + fromLabel(event.target.value);
    location.hash = link(key.endsWith('/') ? 'keys' : 'key', key);
  }
}

function create(folder) {
  ask({
    title: 'New key',
    fields: [
      { name: 'key', label: 'Key', type: 'key', value: folder },
      { name: 'value', label: 'Value', type: 'bytes' },
    ],
    action: 'Put',
    run: async ({ key, value }) => {
      const absent = { key: toBase64(key), target: 'CREATE', result: 'EQUAL', create_revision: 0 };
      const put = { request_put: { key: toBase64(key), value: toBase64(value) } };
      const { succeeded } = await change('kv/txn', { compare: [absent], success: [put] });
      if (!succeeded) {
        throw new Error('The key exists already. Open it to change its value.');
      }
      location.hash = link('key', key);
    },
  });
}

function crumbs(folder) {
  const parts = [];
  for (let at = folder; at !== ''; at = parent(at)) {
    parts.unshift(at);
  }
  return html`<a href="#/keys">All keys</a> ${parts.map(
    (part) => html`<a href=${link('keys', part)}>${toLabel(part.slice(parent(part).length))}</a>`,
  )}`;
}

export function keys(route) {
  const folder = folderOf(route);
  const choices = choicesIn(folder);
  const prefix = folder + choices.filter;
  const [list, showMore] = paged(`list ${prefix}`, (wanted, signal) => readFolder(prefix, wanted, signal));
  const none = choices.filter ? 'No key starts like this.' : 'There are no keys here.';
  return html`<section class="panel list" aria-label="Keys">
    <h1 class="path crumbs">${crumbs(folder)}</h1>
    <div class="tools">
      <input type="search" id="filter" aria-label="Starts with" placeholder="Starts with…" autocomplete="off" autocapitalize="none"
        spellcheck="false" .value=${choices.typed} @input=${(event) => filter(event, choices)} @keydown=${(event) => go(event, folder)}>
      ${mayRead(below(folder)) ? html`<a class="button" href=${link('watch', folder)}>Watch</a>` : ''}
      ${mayChange(below(folder)) ? html`<button @click=${() => create(folder)}>New key</button>` : ''}
    </div>
    ${route.view === 'key' ? '' : behindNotice()}
    ${list.failure?.isDenied && rights().data
      ? readable(prefix, route, list.failure)
      : known(list, (data) => entries(data, folder, route, showMore, none))}
  </section>`;
}

function entries({ entries: all, hasMore }, parentName, route, showMore, none) {
  const entry = ({ key: encoded, folder, version, mod_revision }) => {
    const key = fromBase64(encoded);
    return html`<li>
      <a class=${folder ? 'folder' : ''} href=${link(folder ? 'keys' : 'key', key)}
        aria-current=${!folder && route.view === 'key' && route.key === key ? 'true' : 'false'}>
        <span>${toLabel(key.slice(parentName.length)) || html`<i>(empty name)</i>`}</span>
        ${folder ? '' : html`<small title="Version ${version}, last changed at revision ${mod_revision}">rev ${count(mod_revision)}</small>`}
      </a>
    </li>`;
  };
  return html`${all.length === 0 ? html`<p class="empty">${none}</p>` : ''}
    <ul class="entries">${all.map(entry)}</ul>
    ${hasMore ? html`<button class="more" @click=${showMore}>Show more</button>` : ''}`;
}

/** Users without access to a whole folder see the parts that they may read: a prefix as a link, any other range with its keys. */
function readable(prefix, route, failure) {
  const parts = within(permitted('READ'), below(prefix));
  const part = (range) => {
    if (range.end === endOfPrefix(range.key)) {
      return html`<ul class="entries"><li><a class="folder" href=${link('keys', range.key)}><span>${rangeLabel(range)}</span></a></li></ul>`;
    }
    const [list, showMore] = paged(`range ${JSON.stringify(range)}`, (wanted, signal) => readRange(range, wanted, signal));
    return html`<h3 class="path">${rangeLabel(range)}</h3>
      ${known(list, (data) => entries(data, '', route, showMore, 'There is no such key.'))}`;
  };
  return parts.length === 0 ? refusal(failure) : html`<p class="empty">You may read:</p> ${parts.map(part)}`;
}
