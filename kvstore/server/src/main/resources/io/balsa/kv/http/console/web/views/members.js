import { html } from '../lit/lit-html.js';
import { clusterStatus, leader, nameOf, self, titleOf } from '../cluster.js';
import { duration, hexId, number, plural } from '../format.js';
import { ask } from '../parts/dialog.js';
import { refusal } from '../parts/message.js';
import { isRoot } from '../rights.js';
import { change } from '../session.js';
import { role } from './overview.js';

const votersOf = (status) => status.members.filter((one) => !one.member.isLearner && !one.pending_voter);

const quorumOf = (voters) => `${plural(voters, 'voter')}, of which ${Math.floor(voters / 2) + 1} must work`;

function add() {
  ask({
    title: 'Add a member',
    text: 'First add the member here, then start it. It copies all data from the leader.',
    fields: [
      { name: 'url', label: 'Peer URL', type: 'url', hint: 'How the other members reach it, for example http://10.0.0.4:2380' },
      {
        name: 'learner',
        label: 'Start as a learner',
        type: 'checkbox',
        value: true,
        hint: 'A learner doesn’t vote until you promote it, so that a mistake can’t stop the cluster.',
      },
    ],
    action: 'Add',
    run: async ({ url, learner }) => {
      const { members: all } = await change('cluster/member/add', { peerURLs: [url], isLearner: learner });
      return startCommand(url, all);
    },
  });
}

/** A word for a shell. */
const quoted = (word) => (/^[\w.,:=/@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

function startCommand(url, all) {
  const initial = all.flatMap((member) =>
    (member.name ? member.peerURLs : []).map((peer) => `${member.name}=${peer}`),
  );
  return html`<p>The member is added. Now start it on its host, with a name and a client URL of your choice:</p>
    <pre class="value" tabindex="0">balsa --name NAME \\
  --initial-cluster-state existing \\
  --initial-cluster ${quoted([...initial, `NAME=${url}`].join(','))} \\
  --initial-advertise-peer-urls ${quoted(url)} \\
  --listen-peer-urls ${quoted(url)} \\
  --listen-client-urls http://HOST:2379 \\
  --advertise-client-urls http://HOST:2379</pre>`;
}

function lead({ member }) {
  ask({
    title: `Move leadership to ${titleOf(member)}?`,
    text: `${titleOf(member)} becomes the leader, and ${nameOf(leader().member.ID)} a follower. Writes wait for a moment; none are lost.`,
    action: 'Move leadership',
    run: async () => void (await change('balsa/move-leader', { targetID: member.ID })),
  });
}

function promote({ member }, status) {
  const after = votersOf(status).length + 1;
  ask({
    title: `Promote ${titleOf(member)}?`,
    text: `It becomes a voter. The cluster then has ${quorumOf(after)}.`,
    action: 'Promote',
    run: async () => void (await change('cluster/member/promote', { ID: member.ID })),
  });
}

function remove({ member }, status) {
  const after = votersOf(status).filter((voter) => voter.member !== member).length;
  ask({
    title: `Remove ${titleOf(member)}?`,
    text: `It leaves the cluster for good and stops. To return, it must be added again, with an empty data directory. The cluster then has ${quorumOf(after)}.`,
    action: 'Remove',
    isDangerous: true,
    run: async () => void (await change('cluster/member/remove', { ID: member.ID })),
  });
}

export function members() {
  const { status, isPublic, refused } = clusterStatus().data ?? {};
  if (!status || isPublic) {
    return refusal(refused) || html`<p class="empty">Asking the members…</p>`;
  }
  return html`<section class="panel wide">
    <div class="tools"><h1>Members</h1>${isRoot() ? html`<button @click=${add}>Add a member</button>` : ''}</div>
    <table class="members">
      <thead><tr><th>Member</th><th>ID</th><th>Peer URL</th><th>Client URL</th><th>Running</th><th>Actions</th></tr></thead>
      <tbody>${status.members.map((one) => row(one, status))}</tbody>
    </table>
    <p class="version">${versionNote(status)}</p>
  </section>`;
}

function versionNote({ members, store_version }) {
  const isUpgrading = members.some(({ details }) => details?.supported_version > store_version);
  const next = html` An upgrade has begun. Members can go back until you run <code>balsactl upgrade finalize</code>.`;
  return html`The cluster has store version ${store_version}.${isUpgrading ? next : ''}`;
}

function row(one, status) {
  const { member, details } = one;
  const running = details ? duration((Date.now() - number(details.started_unix_ms)) / 1000) : '–';
  const mayLead = isRoot() && details && votersOf(status).includes(one) && leader() && one !== leader();
  return html`<tr class=${details ? '' : 'silent'}>
    <th scope="row"><span class="name">${titleOf(member)}</span> ${role(one)} ${one === self() ? html`<small>this page</small>` : ''}</th>
    <td data-label="ID" class="code">${hexId(member.ID)}</td>
    <td data-label="Peer URL" class="code">${member.peerURLs.join(' ')}</td>
    <td data-label="Client URL" class="code">${member.clientURLs?.join(' ') ?? '–'}</td>
    <td data-label="Running">${running} ${details ? html`<small>${details.version}, supports store version ${details.supported_version}</small>` : ''}</td>
    <td data-label="Actions" class="actions">
      ${mayLead ? html`<button @click=${() => lead(one)}>Make leader</button>` : ''}
      ${isRoot() && member.isLearner ? html`<button @click=${() => promote(one, status)}>Promote</button>` : ''}
      ${isRoot() && status.members.length > 1 ? html`<button class="danger" @click=${() => remove(one, status)}>Remove</button>` : ''}
    </td>
  </tr>`;
}
