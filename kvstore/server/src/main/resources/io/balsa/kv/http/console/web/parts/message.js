import { html } from '../lit/lit-html.js';
import { mayBeBehind } from '../cluster.js';
import { explain } from '../explain.js';
import { moment } from '../format.js';

/** A failed request: the member's reason, and what it means. */
export function refusal(failure) {
  if (!failure) {
    return '';
  }
  const { reason, advice } = explain(failure);
  return html`<div role="alert" class="notice bad"><strong>${reason}</strong> <span>${advice}</span></div>`;
}

export const notice = (level, title, text = '', action = '') =>
  html`<div class="notice ${level}"><strong>${title}</strong> <span>${text}</span> ${action}</div>`;

/** Shows what is known of a resource. `show` gets only data that was read, so no view can take missing data for none. */
export function known({ state, data, readAt, failure }, show) {
  if (state === 'loading') {
    return html`<p class="empty">Reading…</p>`;
  }
  const { reason = 'The member hasn’t answered since.', advice = '' } = failure ? explain(failure) : {};
  if (state === 'failed') {
    return failure.isDenied ? refusal(failure) : notice('bad', 'Unknown.', `${reason} ${advice} This page keeps trying.`);
  }
  return html`${state === 'stale' ? notice('warn', `This is the state of ${moment(readAt)}.`, reason) : ''} ${show(data)}`;
}

/** For the views that show the member's own copy of the keys. */
export const behindNotice = () =>
  mayBeBehind() ? notice('warn', 'This may not be the latest state.', 'This member can’t confirm it with a majority.') : '';
