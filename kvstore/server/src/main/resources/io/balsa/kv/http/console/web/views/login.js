import { html } from '../lit/lit-html.js';
import { clusterStatus } from '../cluster.js';
import { update } from '../page.js';
import { refusal } from '../parts/message.js';
import { report } from '../parts/report.js';
import { resource, whileShown } from '../resource.js';
import { announcement, begin, call, logIn } from '../session.js';

async function submit(event, form) {
  event.preventDefault();
  const { name, password } = Object.fromEntries(new FormData(event.target));
  Object.assign(form, { isBusy: true, failure: null });
  update();
  form.failure = await logIn(name, password).catch((failure) => failure);
  form.isBusy = false;
  update();
}

/** Once authentication is off, a login is neither possible nor needed. */
async function leaveIfOpen(signal) {
  const { enabled } = await call('auth/status', {}, signal);
  if (!enabled) {
    await call('cluster/member/list', {}, signal); // Fails at a listener that serves only users.
    signal.throwIfAborted();
    begin(null, null);
  }
}

export function login(prompt) {
  const form = whileShown('login', () => ({ isBusy: false, failure: null }));
  resource('authentication', leaveIfOpen);
  return html`<main class="login">
    <form @submit=${(event) => submit(event, form)}>
      <h1><img src="icon.svg" alt=""> Balsa</h1>
      <p>${announcement} ${prompt || `Log in to ${location.host}.`}</p>
      <div class="field">
        <label for="name">User</label>
        <input id="name" name="name" required autofocus autocomplete="username" autocapitalize="none" spellcheck="false">
      </div>
      <div class="field">
        <label for="password">Password</label>
        <input id="password" name="password" type="password" required autocomplete="current-password">
      </div>
      ${refusal(form.failure)}
      <button class="main" ?disabled=${form.isBusy}>Log in</button>
    </form>
    ${clusterStatus().data ? report() : ''}
  </main>`;
}
