// One key: its value at any revision that isn't compacted, what has changed, and its lease.
import { html } from '../lit/lit-html.js';
import { call } from '../api.js';
import { fromBase64, fromText, toBase64, toLabel, toText } from '../bytes.js';
import { leader } from '../cluster.js';
import { diff, withoutDistantLines } from '../diff.js';
import { count, duration, hexId, moment, number, size } from '../format.js';
import { ask } from '../parts/dialog.js';
import { notice, refusal } from '../parts/message.js';
import { link, parent } from '../route.js';
import { update } from '../store.js';
import { formatOf, show } from '../values.js';
import { refreshFolder } from './keys.js';

const FORMATS = { json: 'JSON', text: 'Text', hex: 'Hex', changes: 'Changes' };

let item = empty('');

function empty(key) {
  return {
    key,
    changes: [],
    hasMore: false,
    compacted: 0,
    /** The revision that is shown; 0 for the latest one. */
    revision: 0,
    /** The revision with which it is compared; 0 for the change before it. */
    base: 0,
    /** Values by revision. */
    values: new Map(),
    format: '',
    lease: null,
    failure: null,
  };
}

export function openKey(key) {
  if (item.key !== key || item.changes.length === 0) {
    item = empty(key);
    load();
  }
}

/** Reads the latest changes of the open key. */
export async function load() {
  const now = item;
  try {
    const page = await call('balsa/history', { key: toBase64(now.key) });
    Object.assign(now, merge(now, page.changes ?? [], page.more ?? false), {
      compacted: number(page.compact_revision),
      failure: null,
    });
    await Promise.all([readShown(now), readLease(now)]);
  } catch (failure) {
    now.failure = failure;
  }
  update();
}

/** Keeps older pages that the user has opened, if they continue the latest one. */
function merge(now, latest, hasMore) {
  const last = latest.at(-1)?.revision;
  const at = now.changes.findIndex(({ revision }) => revision === last);
  return at < 0
    ? { changes: latest, hasMore }
    : { changes: [...latest, ...now.changes.slice(at + 1)], hasMore: at + 1 < now.changes.length ? now.hasMore : hasMore };
}

async function loadMore() {
  const now = item;
  try {
    const page = await call('balsa/history', { key: toBase64(now.key), before: now.changes.at(-1).revision });
    now.changes.push(...(page.changes ?? []));
    now.hasMore = page.more ?? false;
  } catch (failure) {
    now.failure = failure;
  }
  update();
}

const shown = (now) => now.changes.find(({ revision }) => number(revision) === now.revision) ?? now.changes[0];

const baseOf = (now) =>
  now.changes.find(({ revision }) => number(revision) === now.base) ?? now.changes[now.changes.indexOf(shown(now)) + 1];

/** Reads the latest value, which can be edited, and the values that the page shows, each revision once. */
async function readShown(now) {
  for (const change of [now.changes[0], shown(now), now.format === 'changes' ? baseOf(now) : null]) {
    if (!change || change.deleted || now.values.has(change.revision)) {
      continue;
    }
    const { kvs = [] } = await call('kv/range', {
      key: toBase64(now.key),
      // A value may be older than the oldest readable revision, at which it is still the current one.
      revision: Math.max(number(change.revision), now.compacted),
      serializable: true,
    });
    if (kvs[0]?.mod_revision !== change.revision) {
      throw new Error(`The value at revision ${count(change.revision)} was compacted.`);
    }
    now.values.set(change.revision, fromBase64(kvs[0].value));
  }
}

async function readLease(now) {
  const id = now.changes[0]?.lease;
  now.lease = id && leader() ? await call('lease/timetolive', { ID: id }).catch(() => null) : null;
}

async function select(changes) {
  Object.assign(item, changes);
  update();
  try {
    await readShown(item);
  } catch (failure) {
    item.failure = failure;
  }
  update();
}

/**
 * Writes only if nobody else has made a later change. A dialog passes the key and the change that it shows, because the
 * page behind it follows the store.
 */
async function write(shownKey, latest, operation) {
  const key = toBase64(shownKey);
  const unchanged = { key, target: 'MOD', result: 'EQUAL', mod_revision: latest.deleted ? 0 : latest.revision };
  const { succeeded } = await call('kv/txn', { compare: [unchanged], success: [operation(key)] });
  await load();
  refreshFolder();
  if (!succeeded) {
    throw new Error('The key has changed since you opened it. Close this dialog to see the new value.');
  }
}

function edit() {
  const shownKey = item.key;
  const latest = item.changes[0];
  if (!item.values.has(latest.revision)) {
    return; // The page is reading a later change.
  }
  const text = toText(item.values.get(latest.revision));
  ask({
    title: `Edit ${toLabel(item.key)}`,
    text: text === null ? 'The current value isn’t text. Saving replaces it.' : '',
    fields: [{ name: 'value', label: 'Value', type: 'area', value: text ?? '' }],
    action: 'Save',
    run: ({ value }) => {
      const bytes = toBase64(fromText(value.replace(/\r?\n/g, text?.includes('\r\n') ? '\r\n' : '\n')));
      return write(shownKey, latest, (key) => ({ request_put: { key, value: bytes, lease: latest.lease ?? 0 } }));
    },
  });
}

function remove() {
  const shownKey = item.key;
  const latest = item.changes[0];
  ask({
    title: `Delete ${toLabel(item.key)}?`,
    text: 'Its value remains in the history until the next compaction.',
    action: 'Delete',
    isDangerous: true,
    run: () => write(shownKey, latest, (key) => ({ request_delete_range: { key } })),
  });
}

export function key() {
  const { changes, failure } = item;
  const latest = changes[0];
  return html`<section class="panel item" aria-label="Key">
    <a class="back" href=${link('keys', parent(item.key))}>‹ ${toLabel(parent(item.key)) || 'All keys'}</a>
    <h2 class="path">${toLabel(item.key)}</h2>
    ${refusal(failure)}
    ${latest ? html`${facts(latest)} ${value()} ${history()}` : failure ? '' : html`<p class="empty">This key doesn’t exist.</p>`}
  </section>`;
}

function facts(latest) {
  const { lease } = item;
  return html`<div class="tools">
    <dl class="facts">
      <div><dt>Revision</dt><dd>${count(latest.revision)}</dd></div>
      ${latest.deleted ? '' : html`<div><dt>Version</dt><dd>${count(latest.version)}</dd></div>
        <div><dt>Size</dt><dd>${size(latest.value_size)}</dd></div>`}
      ${latest.lease
        ? html`<div><dt>Lease</dt><dd>${hexId(latest.lease)}${lease?.TTL > 0 ? html` <small>expires in ${duration(number(lease.TTL))}</small>` : ''}</dd></div>`
        : ''}
    </dl>
    ${latest.deleted ? '' : html`<button ?disabled=${!item.values.has(latest.revision)} @click=${edit}>Edit</button><button class="danger" @click=${remove}>Delete</button>`}
  </div>`;
}

function value() {
  const change = shown(item);
  const isLatest = change === item.changes[0];
  const bytes = item.values.get(change.revision);
  const format = item.format || formatOf(bytes ?? '');
  const title = isLatest ? 'Value' : `Value at revision ${count(change.revision)}`;
  return html`
    <div class="value-bar">
      <h3>${title}</h3>
      ${isLatest ? '' : html`<button class="quiet" @click=${() => select({ revision: 0, base: 0 })}>Show the latest</button>`}
      <div class="choice" role="group" aria-label="Format">
        ${Object.entries(FORMATS).map(
          ([name, text]) => html`<button aria-pressed=${name === format} @click=${() => select({ format: name })}>${text}</button>`,
        )}
      </div>
    </div>
    ${format === 'changes' ? changesView(change) : change.deleted ? notice('plain', 'The key was deleted at this revision.') : html`<pre class="value" tabindex="0">${bytes === undefined ? '' : show(bytes, format) || '(empty)'}</pre>`}`;
}

function changesView(change) {
  const base = baseOf(item);
  const later = item.changes.filter((one) => one !== change);
  if (!base) {
    return notice('plain', 'There is no other revision to compare with.');
  }
  const old = item.values.get(base.revision) ?? '';
  const now = item.values.get(change.revision) ?? '';
  const format = [old, now].some((bytes) => toText(bytes) === null) ? 'hex' : 'json';
  const lines = withoutDistantLines(diff(show(old, format), show(now, format)));
  return html`
    <label class="base">Compared with
      <select @change=${(event) => select({ base: Number(event.target.value) })}>
        ${later.map(
          ({ revision, deleted }) =>
            html`<option value=${revision} ?selected=${revision === base.revision}>revision ${count(revision)}${deleted ? ' (deleted)' : ''}</option>`,
        )}
      </select>
    </label>
    <pre class="value diff" tabindex="0">${lines.some(({ sign }) => sign !== ' ' && sign !== '…')
      ? lines.map(({ sign, text }) => html`<span class=${{ '+': 'added', '-': 'removed', '…': 'skipped' }[sign] ?? ''}>${sign} ${text}
</span>`)
      : 'Both revisions have the same value.'}</pre>`;
}

function history() {
  const current = shown(item);
  return html`
    <h3>History</h3>
    <ol class="history">
      ${item.changes.map(
        (change) => html`<li>
          <button aria-pressed=${change === current} @click=${() => select({ revision: number(change.revision), base: 0 })}>
            <span>revision ${count(change.revision)}</span>
            <small class="stamp">${change.unix_ms ? moment(change.unix_ms) : ''}${change.user ? html` by <bdi>${toLabel(fromText(change.user))}</bdi>` : ''}</small>
            <small>${change.deleted ? 'deleted' : `version ${count(change.version)} · ${size(change.value_size)}`}</small>
          </button>
        </li>`,
      )}
    </ol>
    ${item.hasMore
      ? html`<button class="more" @click=${loadMore}>Show older revisions</button>`
      : html`<p class="empty">${item.compacted > 0 ? `Changes before revision ${count(item.compacted)} were compacted.` : 'This is the complete history.'}</p>`}`;
}
