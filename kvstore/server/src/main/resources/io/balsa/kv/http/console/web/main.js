import { html, render } from './lit/lit-html.js';
import { self, titleOf } from './cluster.js';
import { renderWith, update } from './page.js';
import { showDialog } from './parts/dialog.js';
import { verdict } from './parts/report.js';
import { keepingOnly } from './resource.js';
import { folderOf, route } from './route.js';
import { loginPrompt } from './session.js';
import { access } from './views/access.js';
import { key } from './views/key.js';
import { keepPlace, keys } from './views/keys.js';
import { login } from './views/login.js';
import { members } from './views/members.js';
import { overview } from './views/overview.js';
import { shell } from './views/shell.js';
import { watch } from './views/watch.js';

const browser = (now) => html`<div class="browser ${now.view}">
  ${keys(now)}
  ${now.view === 'key' ? key(now.key) : html`<p class="empty hint">Select a key to see its value and its history.</p>`}
</div>`;

const VIEWS = { overview, keys: browser, key: browser, watch, members, access };

/** The title of the browser's tab names the member, or what is wrong. */
function title() {
  const { level, title } = verdict();
  const member = self() ? titleOf(self().member) : location.host;
  return `${level === 'ok' ? member : title} – Balsa`;
}

const root = document.body.appendChild(document.createElement('div'));
let former = route();

function draw() {
  const now = route();
  const prompt = loginPrompt();
  const page = keepingOnly(() => {
    document.title = title();
    return prompt === null ? shell(now, VIEWS[now.view](now)) : login(prompt);
  });
  const hasMoved = now.view !== former.view || now.key !== former.key;
  const isSameFolder = folderOf(now) !== null && folderOf(now) === folderOf(former);
  former = now;
  if (hasMoved && isSameFolder && prompt === null) {
    keepPlace(folderOf(now), () => render(page, root));
  } else {
    render(page, root);
    if (hasMoved) {
      scrollTo(0, 0);
    }
  }
  showDialog(prompt === null);
}

addEventListener('hashchange', update);

// As on many sites, a slash moves to the search field.
addEventListener('keydown', (event) => {
  const isTyping = event.target.matches?.('input, textarea, select');
  const search = document.querySelector('#filter');
  if (event.key === '/' && !isTyping && search && !document.querySelector('dialog')) {
    event.preventDefault();
    search.focus();
  }
});

renderWith(draw);
