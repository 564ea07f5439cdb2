// The frame around every view: where the user is, how the cluster is doing, and whether this page is up to date.
import { html } from '../lit/lit-html.js';
import { Unreachable } from '../api.js';
import { clusterStatus, isStale, members, self, titleOf } from '../cluster.js';
import { clock } from '../format.js';
import { nameLabel } from '../notation.js';
import { notice } from '../parts/message.js';
import { verdict } from '../parts/report.js';
import { reloadAll } from '../resource.js';
import { rights } from '../rights.js';
import { link } from '../route.js';
import { announce, announcement, logOut, userName } from '../session.js';
import { watchLink } from './watch.js';

const VIEWS = [
  ['overview', 'Overview'],
  ['keys', 'Keys'],
  ['watch', 'Watch'],
  ['members', 'Members'],
  ['access', 'Access'],
];

export function shell(route, content) {
  const current = route.view === 'key' ? 'keys' : route.view;
  const dismiss = html`<button class="quiet" @click=${() => announce('')}>Dismiss</button>`;
  return html`
    <header>
      <a class="brand" href="#/overview"><img src="icon.svg" alt=""> Balsa</a>
      <nav aria-label="Views">
        ${VIEWS.map(
          ([view, title]) =>
            html`<a href=${view === 'watch' ? watchLink() : link(view)} aria-current=${view === current ? 'page' : 'false'}>${title}</a>`,
        )}
      </nav>
      ${member()}
    </header>
    ${clusterStatus().failure ? outage(clusterStatus()) : ''}
    <main class=${isStale() ? 'outdated' : ''}>${announcement ? notice('warn', announcement, '', dismiss) : ''}${content}</main>`;
}

/** The member behind this page, and the health of the cluster as seen from every view. */
function member() {
  const { level, label, title } = verdict();
  const user = rights().data?.isEnabled === false ? null : userName();
  const name = self() ? titleOf(self().member) : location.host;
  return html`<div class="who">
    <a class="dot ${level}" href="#/overview" title=${title}><span class="hidden">${label}</span></a>
    <span title="The member that serves this page">${name}</span>
    ${user === null ? '' : html`<span class="user">${nameLabel(user)}</span><button class="quiet" @click=${logOut}>Log out</button>`}
  </div>`;
}

/** Other members have their own logins, because a browser must not send a token to another address. */
function outage({ failure, data, readAt }) {
  const error = failure instanceof Unreachable ? '' : failure.message;
  const others = members().filter((one) => one !== self() && !one.error);
  const urls = others.flatMap(({ member: other }) =>
    (other.clientURLs ?? []).filter((url) => /^https?:\/\//.test(url)).slice(0, 1).map((url) => [titleOf(other), url]),
  );
  return html`<div class="outage" role="alert">
    <strong>${self() ? titleOf(self().member) : location.host} ${error ? 'refuses requests' : 'doesn’t answer'}.</strong>
    <span>${error ? `${error}. ` : ''}This page ${data ? `shows the state of ${clock(readAt)} and ` : ''}keeps trying.</span>
    ${urls.map(([name, url]) => html`<a href="${url.replace(/\/$/, '')}/console/${location.hash}">Continue on ${name}</a>`)}
    <button class="quiet" @click=${reloadAll}>Try now</button>
  </div>`;
}
