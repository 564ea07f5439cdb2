// One key: its value at any revision that isn't compacted, what has changed, and its lease.
import { html } from '../lit/lit-html.js';
import { fromBase64, toBase64 } from '../bytes.js';
import { storeVersion } from '../cluster.js';
import { count, duration, hexId, moment, number, size } from '../format.js';
import { nameLabel, toLabel } from '../notation.js';
import { update } from '../page.js';
import { ask, field } from '../parts/dialog.js';
import { behindNotice, known, notice } from '../parts/message.js';
import { resource, whileShown } from '../resource.js';
import { mayChange } from '../rights.js';
import { folderOf, link } from '../route.js';
import { call, change } from '../session.js';
import { compare, formatOf, show } from '../values.js';

const FORMATS = { json: 'JSON', text: 'Text', hex: 'Hex', changes: 'Changes' };
const PAGE = 20;
const CHANGES_PER_CALL = 100;

/** Above this size, the former value would take too much of the limit of a request. */
const COMPARED_BYTES_MAX = 4096;

/** Reads a key's changes, newest first. With `before`, only those before that revision. */
async function readChanges(key, wanted, before, signal) {
  const changes = [];
  let page;
  do {
    const limit = Math.min(wanted - changes.length, CHANGES_PER_CALL);
    page = await call('balsa/history', { key: toBase64(key), before: changes.at(-1)?.revision ?? before, limit }, signal);
    changes.push(...(page.changes ?? []));
  } while (page.more && changes.length < wanted);
  return { changes, hasMore: page.more ?? false, compacted: number(page.compact_revision) };
}

/** Reads a change and the one before it; nothing if the change was compacted. */
async function readChangeAt(key, revision, signal) {
  const { changes } = await readChanges(key, 2, String(BigInt(revision) + 1n), signal);
  return changes[0]?.revision === revision ? changes : [];
}

/** Returns the change with its `bytes`, which are null for a deletion. Reuses a value that was read before. */
async function withValue(key, one, compacted, former, signal) {
  const same = [former?.shown, former?.base].find((other) => other?.revision === one.revision && other.unix_ms === one.unix_ms);
  if (one.deleted || same) {
    return same ?? { ...one, bytes: null };
  }
  // A value may be older than the oldest readable revision, at which it is still the current one.
  const revision = Math.max(number(one.revision), compacted);
  const { kvs = [] } = await call('kv/range', { key: toBase64(key), revision, serializable: true }, signal);
  if (kvs[0]?.mod_revision !== one.revision) {
    throw new Error(`The value at revision ${count(one.revision)} was compacted.`);
  }
  return { ...one, bytes: fromBase64(kvs[0].value) };
}

/** Reads all that the view shows, so that its parts always belong together. */
async function readKey(key, choices, signal, former) {
  const history = await readChanges(key, choices.length, 0, signal);
  const [chosen, before] = choices.revision ? await readChangeAt(key, choices.revision, signal) : history.changes;
  if (!chosen) {
    return { ...history, lost: choices.revision };
  }
  const shown = await withValue(key, chosen, history.compacted, former, signal);
  const format = choices.format || formatOf(shown.bytes ?? '');
  if (format !== 'changes') {
    return { ...history, shown, format, content: shown.bytes === null ? null : show(shown.bytes, format) };
  }
  const other = (choices.base && (await readChangeAt(key, choices.base, signal))[0]) || before;
  const base = other && (await withValue(key, other, history.compacted, former, signal));
  return { ...history, shown, base, format, content: base && compare(base.bytes, shown.bytes) };
}

/**
 * Runs an operation unless the key differs from what the user has `seen`. Returns null, or else the key as it is now. A store that
 * was created anew repeats revisions under the same cluster ID, so small values are compared, too.
 */
async function unlessChanged(name, seen, operation) {
  const key = toBase64(name);
  const compares = [{ key, target: 'MOD', result: 'EQUAL', mod_revision: seen.revision }];
  if (seen.bytes !== null && seen.bytes.length <= COMPARED_BYTES_MAX) {
    compares.push({ key, target: 'VALUE', result: 'EQUAL', value: toBase64(seen.bytes) });
  }
  const { succeeded, responses } = await change('kv/txn', { compare: compares, success: [operation], failure: [{ request_range: { key } }] });
  const [now] = responses[0].response_range?.kvs ?? [];
  return succeeded ? null : { revision: now?.mod_revision ?? 0, bytes: now ? fromBase64(now.value) : null };
}

/** Shows the other client's change. The user must confirm it, so that a second click can't replace it unseen. */
function conflict({ revision, bytes }, label) {
  const now = bytes === null ? html`<p>It was deleted.</p>` : html`<p>Since revision ${count(revision)}, its value is:</p>${text(show(bytes, 'text'))}`;
  const detail = html`${now} ${field({ name: 'seen', label, type: 'checkbox', required: true })}`;
  return Object.assign(new Error('The key has changed since you opened it.'), { detail });
}

function edit(key, shown) {
  let seen = shown;
  ask({
    title: `Edit ${toLabel(key)}`,
    fields: [{ name: 'value', label: 'Value', type: 'bytes', value: shown.bytes }],
    action: 'Save',
    run: async ({ value }) => {
      const request_put = { key: toBase64(key), value: toBase64(value), ignore_lease: seen.bytes !== null };
      const now = await unlessChanged(key, seen, { request_put });
      // The key may have the value from an earlier attempt, whose outcome was unknown.
      if (now && now.bytes !== value) {
        seen = now;
        throw conflict(now, 'Save my value anyway');
      }
    },
  });
}

function remove(key, shown) {
  let seen = shown;
  ask({
    title: `Delete ${toLabel(key)}?`,
    text: 'Its value remains in the history until the next compaction.',
    action: 'Delete',
    isDangerous: true,
    run: async () => {
      const now = await unlessChanged(key, seen, { request_delete_range: { key: toBase64(key) } });
      if (now && now.bytes !== null) {
        seen = now;
        throw conflict(now, 'Delete it anyway');
      }
    },
  });
}

export function key(name) {
  // An empty `revision` stands for the latest one, an empty `base` for the change before it, and an empty `format` for the best one.
  const choices = whileShown(`choices ${name}`, () => ({ revision: '', base: '', format: '', length: PAGE }));
  const choose = (changes) => {
    Object.assign(choices, changes);
    update();
  };
  const version = storeVersion();
  const item = resource(`key ${name}`, (signal, former) => readKey(name, { ...choices }, signal, former), version && version + JSON.stringify(choices));
  const folder = folderOf({ view: 'key', key: name });
  const parts = (data) =>
    data.changes.length === 0
      ? html`<p class="empty">This key doesn’t exist.</p>`
      : html`${facts(name, data)} ${value(data, choose)} ${history(data, choose)}`;
  return html`<section class="panel item" aria-label="Key">
    <a class="back" href=${link('keys', folder)}>‹ ${toLabel(folder) || 'All keys'}</a>
    <h2 class="path">${toLabel(name)}</h2>
    ${behindNotice()} ${known(item, parts)}
  </section>`;
}

function facts(name, { changes: [latest], shown }) {
  const mayEdit = shown?.revision === latest.revision && !latest.deleted && mayChange({ key: name, end: '' });
  return html`<div class="tools">
    <dl class="facts">
      <div><dt>Revision</dt><dd>${count(latest.revision)}</dd></div>
      ${latest.deleted ? '' : html`<div><dt>Version</dt><dd>${count(latest.version)}</dd></div>
        <div><dt>Size</dt><dd>${size(latest.value_size)}</dd></div>`}
      ${latest.lease ? html`<div><dt>Lease</dt><dd>${hexId(latest.lease)} <small>${expiry(latest.lease)}</small></dd></div>` : ''}
    </dl>
    ${mayEdit ? html`<button @click=${() => edit(name, shown)}>Edit</button><button class="danger" @click=${() => remove(name, shown)}>Delete</button>` : ''}
  </div>`;
}

function expiry(ID) {
  const { state, data } = resource(`lease ${ID}`, (signal) => call('lease/timetolive', { ID }, signal));
  if (state !== 'fresh') {
    return state === 'loading' ? '' : 'its remaining time is unknown';
  }
  return number(data.TTL) < 0 ? 'has expired' : `expires in ${duration(number(data.TTL))}`;
}

const text = (content) => html`<pre class="value" tabindex="0">${content.text || html`<i>(empty)</i>`}</pre>${remarks(content)}`;

const remarks = ({ notes }) => (notes.length > 0 ? html`<p><small>${notes.join(' ')}</small></p>` : '');

function value(data, choose) {
  const { changes, shown, lost, format, content } = data;
  const toLatest = html`<button class="quiet" @click=${() => choose({ revision: '', base: '' })}>Show the latest</button>`;
  if (!shown) {
    return notice('plain', `Revision ${count(lost)} was compacted.`, '', toLatest);
  }
  const isLatest = shown.revision === changes[0].revision;
  return html`
    <div class="value-bar">
      <h3>${isLatest ? 'Value' : `Value at revision ${count(shown.revision)}`}</h3>
      ${isLatest ? '' : toLatest}
      <div class="choice" role="group" aria-label="Format">
        ${Object.entries(FORMATS).map(
          ([name, label]) => html`<button aria-pressed=${name === format} @click=${() => choose({ format: name })}>${label}</button>`,
        )}
      </div>
    </div>
    ${format === 'changes' ? difference(data, choose) : shown.deleted ? notice('plain', 'The key was deleted at this revision.') : text(content)}`;
}

function difference({ changes, shown, base, content }, choose) {
  const others = changes.filter(({ revision }) => revision !== shown.revision);
  if (!base && others.length === 0) {
    return notice('plain', 'There is no other revision to compare with.');
  }
  const isListed = !base || others.some(({ revision }) => revision === base.revision);
  const option = ({ revision, deleted }) =>
    html`<option value=${revision} .selected=${revision === base?.revision}>revision ${count(revision)}${deleted ? ' (deleted)' : ''}</option>`;
  const line = ({ sign, text: words }) =>
    html`<span class=${{ '+': 'added', '-': 'removed', '…': 'skipped' }[sign] ?? ''}>${sign} ${words}\n</span>`;
  return html`
    <label class="base">Compared with
      <select @change=${(event) => choose({ base: event.target.value })}>
        ${base ? '' : html`<option value="" selected>Choose…</option>`}
        ${(isListed ? others : [...others, base]).map(option)}
      </select>
    </label>
    ${base
      ? html`<pre class="value diff" tabindex="0">${content.lines.length > 0 ? content.lines.map(line) : 'Both revisions have the same value.'}</pre>
          ${remarks(content)}`
      : notice('plain', 'The history has no earlier revision.')}`;
}

function history({ changes, shown, hasMore, compacted }, choose) {
  // The first row follows the key, as when it was opened.
  const row = (one, at) => html`<li>
    <button aria-pressed=${one.revision === shown?.revision} @click=${() => choose({ revision: at === 0 ? '' : one.revision, base: '' })}>
      <span>revision ${count(one.revision)}</span>
      <small class="stamp">${one.unix_ms ? moment(one.unix_ms) : ''}${one.user ? html` by <bdi>${nameLabel(one.user)}</bdi>` : ''}</small>
      <small>${one.deleted ? 'deleted' : `version ${count(one.version)} · ${size(one.value_size)}`}</small>
    </button>
  </li>`;
  return html`
    <h3>History</h3>
    <ol class="history">${changes.map(row)}</ol>
    ${hasMore
      ? html`<button class="more" @click=${() => choose({ length: changes.length + PAGE })}>Show older revisions</button>`
      : html`<p class="empty">${compacted > 0 ? `Changes before revision ${count(compacted)} were compacted.` : 'This is the complete history.'}</p>`}`;
}
