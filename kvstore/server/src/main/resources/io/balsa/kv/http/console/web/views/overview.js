import { html } from '../lit/lit-html.js';
import { clusterStatus, leader, nameOf, self, titleOf } from '../cluster.js';
import { ago, count, duration, millis, moment, number, plural, rate, size } from '../format.js';
import { chart, sum } from '../parts/chart.js';
import { ask } from '../parts/dialog.js';
import { links } from '../parts/links.js';
import { heaviest } from '../parts/load.js';
import { report } from '../parts/report.js';
import { isRoot } from '../rights.js';
import { change } from '../session.js';

export function overview() {
  const { status, isPublic, refused } = clusterStatus().data ?? {};
  if (!status) {
    return html`<p class="empty">Asking the members…</p>`;
  }
  if (isPublic) {
    return html`${report()}${refused ? html`<p class="empty">No details: ${refused.message}</p>` : ''}`;
  }
  const details = status.members.flatMap((member) => member.details ?? []);
  const partial = details.length < status.members.length ? ', on the members that answer' : '';
  return html`
    <h1 class="hidden">Overview</h1>
    ${report()}
    <section class="panel wide">
      <table class="members">
        <thead>
          <tr><th>Member</th><th>Behind leader</th><th>Log</th><th>Store</th><th>Writes</th><th>Reads</th><th>Log flush</th></tr>
        </thead>
        <tbody>${status.members.map(row)}</tbody>
      </table>
    </section>
    <div class="panels flowing">
      ${links(status)}
      ${heaviest('Heaviest clients', status.load?.clients)}
      ${heaviest('Heaviest prefixes', status.load?.prefixes)}
    </div>
    <div class="panels">
      ${activity('Writes', `Put, delete and transaction${partial}`, details.map(({ writes }) => writes ?? {}))}
      ${activity('Reads', `Range${partial}`, details.map(({ reads }) => reads ?? {}))}
      ${store(status, details)}
      ${elections(status)}
    </div>`;
}

function alarmOf(alarm) {
  const name = `${alarm.alarm} of ${nameOf(alarm.memberID)}`;
  return isRoot() ? html`<button class="quiet" @click=${() => disarm(alarm)}>Disarm ${name}</button>` : html`<div>${name}</div>`;
}

function disarm({ memberID = '0', alarm }) {
  ask({
    title: `Disarm the ${alarm} alarm?`,
    text: 'The members then accept all requests again. If the cause still exists, the alarm returns.',
    action: 'Disarm',
    run: async () => void (await change('maintenance/alarm', { action: 'DEACTIVATE', memberID, alarm })),
  });
}

function row(member) {
  const { details } = member;
  const name = html`<th scope="row">
    <span class="name">${titleOf(member.member)}</span> ${role(member)}
    ${member === self() ? html`<small>this page</small>` : ''}
  </th>`;
  const lag = member.behind === undefined ? 'unknown' : plural(member.behind, 'entry');
  const behind = html`<td data-label="Behind leader">${member === leader() ? '–' : lag}</td>`;
  if (!details) {
    return html`<tr class="silent">${name}${behind}<td colspan="5" data-label="No answer">${member.error}</td></tr>`;
  }
  return html`<tr>
    ${name}${behind}
    <td data-label="Log">entry ${count(details.applied_index)}
      ${number(details.first_index) > 1 ? html`<small>snapshot at ${count(number(details.first_index) - 1)}</small>` : ''}</td>
    <td data-label="Store">${quota(details)}</td>
    <td data-label="Writes">${speed(details.writes)}</td>
    <td data-label="Reads">${speed(details.reads)}</td>
    <td data-label="Log flush">${number(details.log_flushes?.p99_ms) > 0 ? millis(details.log_flushes.p99_ms) : '–'}</td>
  </tr>`;
}

export function role({ member, details, pending_voter }) {
  const reported = details ? (details.role ?? 'FOLLOWER').toLowerCase() : 'no answer';
  const text = member.isLearner ? 'learner' : pending_voter ? 'pending voter' : reported;
  return html`<span class="badge ${text === 'leader' ? text : details ? '' : 'bad'}">${text}</span>
    ${details?.pinned ? html`<span class="badge" title="It leads regardless of priorities and distances">pinned</span>` : ''}
    ${details?.priority ? html`<span class="badge">priority ${details.priority}</span>` : ''}`;
}

/** The part of the quota that is in use; 0 without a quota. */
const fill = ({ db_size_in_use, db_size_quota }) =>
  number(db_size_quota) > 0 ? number(db_size_in_use) / number(db_size_quota) : 0;

const quota = (details) => html`
  <meter min="0" max="1" high="0.8" optimum="0" .value=${fill(details)} aria-label="Part of the quota in use"></meter>
  ${size(details.db_size_in_use)} <small>${number(details.db_size_quota) > 0 ? `of ${size(details.db_size_quota)}` : 'no quota'}</small>`;

const speed = (activity) => html`
  ${rate(activity?.per_second?.at(-1))}/s
  <small>${number(activity?.p99_ms) > 0 ? `99 % in ${millis(activity.p99_ms)}` : ''}</small>`;

function activity(title, calls, all) {
  const values = sum(all.map(({ per_second = [] }) => per_second));
  const slowest = Math.max(0, ...all.map(({ p99_ms }) => number(p99_ms)));
  const median = Math.max(0, ...all.map(({ median_ms }) => number(median_ms)));
  return html`<section class="panel">
    <h2>${title} <small>${calls}</small></h2>
    <p class="figure"><strong>${rate(values.at(-1))}</strong> per second
      ${slowest > 0 ? html`<small>median ${millis(median)} · 99 % in ${millis(slowest)}</small>` : ''}</p>
    ${chart(title, values)}
  </section>`;
}

function store(status, details) {
  const compacted = number(self()?.details?.compact_revision);
  const archived = number(leader()?.details?.backup?.archived_unix_ms);
  const noBackup = leader()?.details?.backup ? '–' : 'unknown';
  const atLeast = details.length < status.members.length ? 'at least ' : '';
  const facts = [
    ['Revision', count(status.header.revision)],
    ['History since', compacted > 0 ? `revision ${count(compacted)}` : self()?.details ? 'the first write' : 'unknown'],
    ['Leases', leader()?.details ? count(leader().details.leases) : 'unknown'],
    ['Open watches', atLeast + count(details.reduce((total, { watches }) => total + number(watches), 0))],
    ['Backup until', archived > 0 ? moment(archived) : noBackup],
    ['Backup proven', archived > 0 ? `${duration(number(leader().details.backup.proof_age_ms) / 1000)} ago` : noBackup],
    ['Alarms', status.alarms?.map(alarmOf) ?? 'none'],
    ['Tolerated failures', status.health?.tolerated_failures ?? '–'],
  ];
  return html`<section class="panel">
    <h2>Store</h2>
    <dl>${facts.map(([name, value]) => html`<div><dt>${name}</dt><dd>${value}</dd></div>`)}</dl>
  </section>`;
}

function elections(status) {
  const latest = (status.elections ?? []).slice(0, 5);
  return html`<section class="panel">
    <h2>Recent elections</h2>
    <ol class="elections">
      ${latest.map(
        ({ term, leader: winner, unix_ms }) => html`<li title=${ago(unix_ms)}>
          <span>${nameOf(winner)}</span> <small>term ${term}</small> <time>${moment(unix_ms)}</time>
        </li>`,
      )}
    </ol>
    ${latest[0] && status.leader ? html`<p><small>${nameOf(latest[0].leader)} has led for ${duration((Date.now() - number(latest[0].unix_ms)) / 1000)}.</small></p>` : ''}
  </section>`;
}
