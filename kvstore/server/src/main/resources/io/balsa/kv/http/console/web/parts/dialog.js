// Dialogs that ask for confirmation or input, run an action, and stay open with the reason if it fails.
import { html, render } from '../lit/lit-html.js';
import { fromText } from '../bytes.js';
import { fromInput, toEscaped, toLabel, toPlain } from '../notation.js';
import { update } from '../page.js';
import { reloadAll, whileSameUser } from '../resource.js';
import { refusal } from './message.js';

const NOTATION = '\\\\ is a backslash, and \\xNN is a byte in hexadecimal.';

/** The open dialog, with what the user has typed. */
const draft = () =>
  whileSameUser('dialog', (signal) => {
    const own = { dialog: null, isBusy: false };
    signal.addEventListener('abort', () => own.dialog?.remove());
    return own;
  });

function close(own) {
  own.dialog?.remove();
  own.dialog = null;
}

// A dialog belongs to its view. But it stays for the outcome of a change that is under way.
addEventListener('hashchange', () => draft().isBusy || close(draft()));

/** Puts the open dialog on the page, or takes it off while the page asks for a login. */
export function showDialog(isVisible) {
  const { dialog } = draft();
  if (!isVisible) {
    dialog?.remove();
  } else if (dialog && !dialog.isConnected) {
    dialog.removeAttribute('open');
    document.body.appendChild(dialog).showModal();
  }
}

/**
 * Opens a dialog.
 *
 * fields: [{ name, label, type, value, hint, options, required }]. The type is text, url, password, checkbox, select, or one of
 *   key and bytes, whose values are bytes. A select begins without a choice.
 * run: an async function that receives the values of the fields. Its result, if any, is shown before the dialog closes. If it fails,
 *   the failure's `detail` is shown below the reason.
 */
export function ask({ title, text = '', fields = [], action, isDangerous = false, run }) {
  const own = draft();
  close(own);
  const dialog = document.createElement('dialog');
  own.dialog = dialog;
  const leave = () => {
    if (own.isBusy) {
      dialog.remove(); // The browser has closed it for the Escape key. The next rendering opens it again.
    } else {
      own.dialog = null;
      dialog.close(); // This returns the focus.
      dialog.remove();
    }
    update();
  };
  dialog.addEventListener('close', () => own.dialog === dialog && !dialog.open && leave());
  const show = (now) => render(content(now), dialog);
  const submit = async (event) => {
    event.preventDefault();
    const { elements } = event.target;
    own.isBusy = true;
    show({});
    const outcome = {};
    try {
      outcome.result = await run(Object.fromEntries(fields.map((one) => [one.name, valueOf(one, elements)])));
    } catch (failure) {
      outcome.failure = failure;
    }
    if (!dialog.open) {
      leave(); // The event of its closing is still to come.
    }
    own.isBusy = false;
    reloadAll();
    if (outcome.result || outcome.failure) {
      show(outcome);
    } else {
      leave();
    }
  };
  const inputs = fields.map(field);
  const content = ({ failure = null, result = null }) => html`
    <form @submit=${submit} aria-labelledby="dialog-title">
      <h2 id="dialog-title">${title}</h2>
      ${result ??
      html`${text ? html`<p>${text}</p>` : ''}
        <fieldset ?disabled=${own.isBusy}>${inputs}</fieldset>
        ${refusal(failure)} ${failure?.detail}`}
      <div class="buttons">
        ${result
          ? html`<button type="button" class="main" @click=${leave}>Close</button>`
          : html`<button type="button" ?disabled=${own.isBusy} @click=${leave}>Cancel</button>
              <button class=${isDangerous ? 'main danger' : 'main'} ?disabled=${own.isBusy}>${action}</button>`}
      </div>
    </form>`;
  show({});
  update();
}

function valueOf({ name, type }, elements) {
  const { value, checked } = elements.namedItem(name);
  switch (type) {
    case 'checkbox':
      return checked;
    case 'key':
      return fromInput(value);
    case 'bytes':
      return elements.namedItem(`${name}-escaped`).checked ? fromInput(value) : fromText(value);
    default:
      return value;
  }
}

export function field({ name, label, type = 'text', value = '', hint = '', options = [], required = type !== 'checkbox' }) {
  const id = `field-${name}`;
  const line = (kind, text) => html`<input id=${id} name=${name} type=${kind} value=${text} ?required=${required}
    autocomplete=${type === 'password' ? 'new-password' : 'off'} spellcheck="false" autocapitalize="none" autocorrect="off">`;
  const input = {
    key: () => line('text', toLabel(value)),
    bytes: () => editor(id, name, value),
    select: () => html`<select id=${id} name=${name} required>
      <option value="">Choose…</option>
      ${options.map(([key, text]) => html`<option value=${key}>${text}</option>`)}
    </select>`,
    checkbox: () => html`<input id=${id} name=${name} type="checkbox" ?checked=${value} ?required=${required}>`,
  }[type];
  const hints = type === 'key' ? `${hint} ${NOTATION}` : hint;
  return html`<div class="field ${type}">
    <label for=${id}>${label}</label>
    ${input ? input() : line(type, value)}
    ${hints ? html`<small>${hints}</small>` : ''}
  </div>`;
}

/** A text area changes line ends and hides other bytes, so it shows such a value with escapes. */
function editor(id, name, bytes) {
  const plain = toPlain(bytes);
  return html`<textarea id=${id} name=${name} rows="10" spellcheck="false" autocapitalize="none" autocorrect="off"
      .value=${plain ?? toEscaped(bytes)}></textarea>
    <label>
      <input type="checkbox" name="${name}-escaped" ?checked=${plain === null} @change=${({ target }) => convert(target, name)}>
      With escapes <small>${NOTATION}</small>
    </label>
    <output name="${name}-problem" class="late"></output>`;
}

/** Shows the same bytes in the other way, or stays with escapes if text can't show them. */
function convert(checkbox, name) {
  const area = checkbox.form.elements.namedItem(name);
  const problem = checkbox.form.elements.namedItem(`${name}-problem`);
  try {
    const text = checkbox.checked ? toEscaped(fromText(area.value)) : toPlain(fromInput(area.value));
    if (text === null) {
      throw new Error('Some of these bytes can only be shown as escapes.');
    }
    area.value = text;
    problem.value = '';
  } catch (failure) {
    checkbox.checked = true;
    problem.value = failure.message;
  }
}
