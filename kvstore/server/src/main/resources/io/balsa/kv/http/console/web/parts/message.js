import { html } from '../lit/lit-html.js';
import { explain } from '../explain.js';

/** A refused request: the member's reason, and what it means. */
export function refusal(failure) {
  if (!failure) {
    return '';
  }
  const { reason, advice } = explain(failure);
  return html`<div role="alert" class="notice bad"><strong>${sentence(reason)}</strong> <span>${advice}</span></div>`;
}

const sentence = (text) => (/[.!?…]$/.test(text) ? text : `${text}.`);

export const notice = (level, title, text = '', action = '') =>
  html`<div class="notice ${level}"><strong>${sentence(title)}</strong> <span>${text}</span> ${action}</div>`;
