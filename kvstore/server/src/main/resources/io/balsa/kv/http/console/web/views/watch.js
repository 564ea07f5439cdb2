// The changes below a prefix as they happen. After an interruption, the watch continues where it stopped.
import { html } from '../lit/lit-html.js';
import { ApiError, Unreachable, stream } from '../api.js';
import { fromBase64, fromLabel, prefixRange, toLabel, toText } from '../bytes.js';
import { clock, count, number, size } from '../format.js';
import { notice, refusal } from '../parts/message.js';
import { link } from '../route.js';
import { update } from '../store.js';

const EVENTS_MAX = 500;
const PREVIEW_CHARS = 200;
const RETRY_MS = 1000;

// `revision` is the first one that may have further events, and `shown` counts its events so far.
const feed = { prefix: '', events: [], total: 0, revision: 0, shown: 0, isWanted: false, isOpen: false, message: '', failure: null };
let running = null;

/** Shows the watch. A prefix in the address starts a watch, or continues the one that was left. */
export function openWatch(prefix) {
  if (prefix !== feed.prefix) {
    start(prefix);
  } else if (feed.isWanted && !running) {
    run();
  }
}

/** Closes the connection while another view is open. */
export function leaveWatch() {
  running?.abort();
  running = null;
  feed.isOpen = false;
}

function start(prefix) {
  leaveWatch();
  Object.assign(feed, { prefix, events: [], total: 0, revision: 0, shown: 0, isWanted: true, message: '', failure: null });
  run();
}

function stop() {
  leaveWatch();
  feed.isWanted = false;
  update();
}

async function run() {
  const own = new AbortController();
  running = own;
  while (!own.signal.aborted) {
    try {
      await receive(own.signal);
    } catch (failure) {
      if (own.signal.aborted) {
        return;
      }
      if (!(failure instanceof Unreachable)) {
        running = null;
        Object.assign(feed, { failure, isWanted: false });
        update();
        return;
      }
      feed.isOpen = false;
      feed.message = 'The connection is interrupted. The watch will continue without a gap.';
      update();
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

async function receive(signal) {
  const create_request = { ...prefixRange(feed.prefix), start_revision: feed.revision, fragment: true };
  let repeated = feed.shown; // A watch can't start inside a revision.
  for await (const result of stream('watch', { create_request }, signal)) {
    if (result.canceled) {
      if (number(result.compact_revision) > 0) {
        Object.assign(feed, { revision: 0, shown: 0 });
        feed.message = 'Some changes are missing: they were compacted before this page could read them.';
        return;
      }
      throw new ApiError({ message: result.cancel_reason || 'the member has cancelled the watch' });
    }
    if (result.created) {
      feed.revision ||= number(result.header.revision) + 1;
      feed.isOpen = true;
      feed.message = '';
    }
    const events = result.events ?? [];
    const fresh = events.slice(repeated);
    repeated -= events.length - fresh.length;
    advance(fresh, !result.created && !result.fragment);
    add(fresh);
    update();
  }
}

function advance(events, endsRevision) {
  for (const { kv } of events) {
    const revision = number(kv.mod_revision);
    feed.shown = revision === feed.revision ? feed.shown + 1 : 1;
    feed.revision = revision;
  }
  if (endsRevision && feed.shown > 0) {
    Object.assign(feed, { revision: feed.revision + 1, shown: 0 });
  }
}

function add(events) {
  const time = Date.now();
  feed.total += events.length;
  for (const { type, kv } of events.slice(-EVENTS_MAX)) {
    feed.events.unshift({
      time,
      isDelete: type === 'DELETE',
      key: fromBase64(kv.key),
      revision: kv.mod_revision,
      value: preview(fromBase64(kv.value)),
    });
  }
  feed.events.length = Math.min(feed.events.length, EVENTS_MAX);
}

/** The start of a text; the size of any other value, and of a very long one. */
function preview(value) {
  const text = value.length > 64 * PREVIEW_CHARS ? null : toText(value);
  if (text === null) {
    return size(value.length);
  }
  return text.length > PREVIEW_CHARS ? `${text.slice(0, PREVIEW_CHARS)}…` : text;
}

function submit(event) {
  event.preventDefault();
  const prefix = fromLabel(new FormData(event.target).get('prefix'));
  start(prefix);
  history.replaceState(null, '', link('watch', prefix));
}

export function watch() {
  return html`<section class="panel wide">
    <h1 class="hidden">Watch</h1>
    <form class="tools" @submit=${submit}>
      <label for="prefix">Keys that start with</label>
      <input id="prefix" name="prefix" .value=${toLabel(feed.prefix)} placeholder="all keys" autocomplete="off"
        autocapitalize="none" spellcheck="false">
      ${feed.isWanted ? html`<button type="button" @click=${stop}>Stop</button>` : html`<button class="main">Watch</button>`}
    </form>
    ${refusal(feed.failure)} ${feed.message ? notice('warn', feed.message) : ''}
    ${feed.events.length === 0
      ? html`<p class="empty">${feed.isOpen ? 'Waiting for changes…' : feed.isWanted ? 'Connecting…' : 'Shows every change as it happens.'}</p>`
      : html`<table class="events">
          <thead><tr><th>Time</th><th>Revision</th><th>Change</th><th>Key</th><th>Value</th></tr></thead>
          <tbody aria-live="off">${feed.events.map(row)}</tbody>
        </table>
        ${feed.total > EVENTS_MAX ? html`<p class="empty">The latest ${EVENTS_MAX} of ${count(feed.total)} changes.</p>` : ''}`}
  </section>`;
}

const row = ({ time, revision, isDelete, key, value }) => html`<tr>
  <td data-label="Time">${clock(time)}</td>
  <td data-label="Revision">${count(revision)}</td>
  <td data-label="Change"><span class="badge ${isDelete ? 'bad' : ''}">${isDelete ? 'delete' : 'put'}</span></td>
  <td data-label="Key" class="code"><a href=${link('key', key)}>${toLabel(key)}</a></td>
  <td data-label="Value" class="code preview">${value}</td>
</tr>`;
