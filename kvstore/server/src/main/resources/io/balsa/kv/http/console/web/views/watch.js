// The changes below a prefix as they happen. After an interruption, the watch continues where it stopped, or shows the gap.
import { html } from '../lit/lit-html.js';
import { fromBase64, prefixRange, toText } from '../bytes.js';
import { isStale } from '../cluster.js';
import { explain } from '../explain.js';
import { count, moment, number, size } from '../format.js';
import { fromLabel, toEscaped, toLabel } from '../notation.js';
import { update } from '../page.js';
import { behindNotice, notice, refusal } from '../parts/message.js';
import { whileSameUser, whileShown } from '../resource.js';
import { link } from '../route.js';
import { watchAnswers } from '../session.js';

const ROWS_MAX = 500;
const PREVIEW_BYTES = 200;
const RETRY_MS = 1000;

let feeds = 0;

/**
 * `rows` has the latest events and gaps, newest first. `revision` is the first one that may have further events, and `shown` counts
 * its events so far.
 */
const newFeed = (prefix, isWanted) => ({ id: ++feeds, prefix, isWanted, rows: [], total: 0, gaps: 0, revision: 0, shown: 0, denial: null });

const place = () => whileSameUser('watch', () => ({ feed: newFeed('', false) }));

/** The address at which the user's watch continues. */
export const watchLink = () => link('watch', place().feed.prefix);

/** Receives a feed's events until the signal ends it. Only the lack of a permission makes it give up. */
function connect(feed, signal) {
  const connection = { isOpen: false, failure: null };
  const run = async () => {
    try {
      await receive(feed, connection, signal);
    } catch (failure) {
      if (failure.isDenied && !signal.aborted) {
        Object.assign(feed, newFeed(feed.prefix, false), { denial: failure });
      }
      Object.assign(connection, { isOpen: false, failure });
    }
    update();
    setTimeout(() => signal.aborted || run(), connection.failure ? RETRY_MS : 0);
  };
  run();
  return connection;
}

/** Returns after a gap. */
async function receive(feed, connection, signal) {
  const request = { ...prefixRange(feed.prefix), start_revision: feed.revision, fragment: true, progress_notify: true };
  let repeated = feed.shown; // A watch can't start inside a revision.
  let openedAt = 0;
  for await (const answer of watchAnswers(request, signal)) {
    const current = number(answer.header?.revision);
    if (answer.canceled) {
      const next = Math.max(number(answer.compact_revision), feed.revision + 1);
      return skip(feed, next, `Revisions ${count(feed.revision)} to ${count(next - 1)} were compacted before this page could read them.`);
    }
    if (answer.created && feed.revision > current + 1) {
      return skip(feed, current + 1, `The member has gone back from revision ${count(feed.revision - 1)} to ${count(current)}.`);
    }
    if (answer.created) {
      openedAt = current;
      feed.revision ||= current + 1;
      Object.assign(connection, { isOpen: true, failure: null });
    } else if (answer.events) {
      const fresh = answer.events.slice(repeated);
      repeated -= answer.events.length - fresh.length;
      advance(feed, fresh, !answer.fragment);
      add(feed, fresh, openedAt);
    } else if (feed.shown === 0) {
      feed.revision = Math.max(feed.revision, current + 1); // A notification of progress.
    }
    update();
  }
}

function skip(feed, revision, gap) {
  Object.assign(feed, { revision, shown: 0, gaps: feed.gaps + 1, rows: [{ gap }, ...feed.rows].slice(0, ROWS_MAX) });
}

function advance(feed, events, endsRevision) {
  for (const { kv } of events) {
    const revision = number(kv.mod_revision);
    feed.shown = revision === feed.revision ? feed.shown + 1 : 1;
    feed.revision = revision;
  }
  if (endsRevision && feed.shown > 0) {
    Object.assign(feed, { revision: feed.revision + 1, shown: 0 });
  }
}

/** Events have no times. The time of its arrival is only a bound for an event up to the revision at which the connection was opened. */
function add(feed, events, openedAt) {
  const time = Date.now();
  const rows = events.slice(-ROWS_MAX).map(({ type, kv }) => ({
    time,
    isLate: number(kv.mod_revision) <= openedAt,
    isDelete: type === 'DELETE',
    key: fromBase64(kv.key),
    revision: kv.mod_revision,
    value: type === 'DELETE' ? '' : preview(fromBase64(kv.value)),
  }));
  feed.total += events.length;
  feed.rows = [...rows.reverse(), ...feed.rows].slice(0, ROWS_MAX);
}

/** The start of a text; the size of any other value, and of a very long one. */
function preview(value) {
  if (value === '' || value.length > 64 * PREVIEW_BYTES || toText(value) === null) {
    return html`<i>(${value === '' ? 'empty' : size(value.length)})</i>`;
  }
  const rest = value.slice(PREVIEW_BYTES).replace(/^[\x80-\xbf]+/, ''); // Don't cut a character.
  return toEscaped(value.slice(0, value.length - rest.length)) + (rest === '' ? '' : '…');
}

function submit(event) {
  event.preventDefault();
  const prefix = fromLabel(new FormData(event.target).get('prefix'));
  place().feed = newFeed(prefix, true);
  history.replaceState(null, '', link('watch', prefix));
  update();
}

/** A prefix in the address starts a watch, or continues the one that was left. */
export function watch({ key: prefix }) {
  if (place().feed.prefix !== prefix) {
    place().feed = newFeed(prefix, true);
  }
  const { feed } = place();
  const stop = () => {
    feed.isWanted = false;
    update();
  };
  // A connection may die without a sign while the computer sleeps or the network is down, so it is replaced after each such time.
  const connection = feed.isWanted ? whileShown(`watch ${feed.id} ${isStale()}`, (signal) => connect(feed, signal)) : null;
  return html`<section class="panel wide">
    <h1 class="hidden">Watch</h1>
    <form class="tools" @submit=${submit}>
      <label for="prefix">Keys that start with</label>
      <input id="prefix" name="prefix" .value=${toLabel(prefix)} placeholder="all keys" autocomplete="off"
        autocapitalize="none" spellcheck="false">
      ${feed.isWanted ? html`<button type="button" @click=${stop}>Stop</button>` : html`<button class="main">Watch</button>`}
    </form>
    ${refusal(feed.denial)} ${connection?.isOpen ? behindNotice() : ''}
    ${connection?.failure ? notice('warn', 'The watch is interrupted.', `${explain(connection.failure).reason} It will continue where it stopped.`) : ''}
    ${feed.gaps > 0 ? notice('warn', 'Some changes may be missing.', 'The list marks each gap.') : ''}
    <p class="empty">${progress(feed, connection)}</p>
    ${feed.rows.length === 0
      ? ''
      : html`<table class="events">
          <thead><tr><th>Time</th><th>Revision</th><th>Change</th><th>Key</th><th>Value</th></tr></thead>
          <tbody aria-live="off">${feed.rows.map(row)}</tbody>
        </table>`}
    ${feed.total > ROWS_MAX ? html`<p class="empty">The latest ${ROWS_MAX} of ${count(feed.total)} changes.</p>` : ''}
  </section>`;
}

function progress(feed, connection) {
  if (connection) {
    return connection.isOpen ? 'Waiting for changes…' : 'Connecting…';
  }
  return feed.revision > 0 ? 'Stopped. Later changes aren’t shown.' : 'Shows every change as it happens.';
}

const row = ({ gap, time, isLate, revision, isDelete, key, value }) =>
  gap
    ? html`<tr><td colspan="5" class="late">${gap}</td></tr>`
    : html`<tr>
        <td data-label="Time">${isLate ? 'before ' : ''}${moment(time)}</td>
        <td data-label="Revision">${count(revision)}</td>
        <td data-label="Change"><span class="badge ${isDelete ? 'bad' : ''}">${isDelete ? 'delete' : 'put'}</span></td>
        <td data-label="Key" class="code"><a href=${link('key', key)}>${toLabel(key)}</a></td>
        <td data-label="Value" class="code preview">${value}</td>
      </tr>`;
