// Dialogs that ask for confirmation or input, run an action, and stay open with the reason if it is refused.
import { html, render } from '../lit/lit-html.js';
import { poll } from '../cluster.js';
import { refusal } from './message.js';

/**
 * Opens a dialog, which closes when the browser shows another view.
 *
 * fields: [{ name, label, type, value, hint, options, required }]; type is text, password, checkbox, select or area.
 * run: an async function that receives the values of the fields. Its result, if any, is shown before the dialog closes.
 */
export function ask({ title, text = '', fields = [], action, isDangerous = false, run }) {
  const dialog = document.createElement('dialog');
  document.body.append(dialog);
  const close = () => dialog.close();
  addEventListener('hashchange', close);
  dialog.addEventListener('close', () => {
    removeEventListener('hashchange', close);
    dialog.remove();
  });
  const show = (now) => render(content(now), dialog);
  const submit = async (event) => {
    event.preventDefault();
    const values = Object.fromEntries(new FormData(event.target));
    show({ isBusy: true });
    try {
      const result = await run(values);
      poll();
      if (result) {
        show({ result });
      } else {
        close();
      }
    } catch (failure) {
      show({ failure });
    }
  };
  const content = ({ isBusy = false, failure = null, result = null }) => html`
    <form @submit=${submit} aria-labelledby="dialog-title">
      <h2 id="dialog-title">${title}</h2>
      ${result ?? html`${text ? html`<p>${text}</p>` : ''} ${fields.map(field)} ${refusal(failure)}`}
      <div class="buttons">
        ${result
          ? html`<button type="button" class="main" @click=${close}>Close</button>`
          : html`<button type="button" @click=${close}>Cancel</button>
              <button class=${isDangerous ? 'main danger' : 'main'} ?disabled=${isBusy}>${action}</button>`}
      </div>
    </form>`;
  show({});
  dialog.showModal();
}

function field({ name, label, type = 'text', value = '', hint = '', options = [], required = true }) {
  const id = `field-${name}`;
  const input = {
    area: () => html`<textarea id=${id} name=${name} rows="10" spellcheck="false" .value=${value}></textarea>`,
    select: () => html`<select id=${id} name=${name}>
      ${options.map(([key, text]) => html`<option value=${key} ?selected=${key === value}>${text}</option>`)}
    </select>`,
    checkbox: () => html`<input id=${id} name=${name} type="checkbox" ?checked=${value}>`,
  }[type];
  return html`<div class="field ${type}">
    <label for=${id}>${label}</label>
    ${input
      ? input()
      : html`<input id=${id} name=${name} type=${type} value=${value} ?required=${required}
          autocomplete=${type === 'password' ? 'new-password' : 'off'} spellcheck="false" autocapitalize="none">`}
    ${hint ? html`<small>${hint}</small>` : ''}
  </div>`;
}
