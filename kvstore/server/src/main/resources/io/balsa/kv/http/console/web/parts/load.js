// The clients and the key prefixes that cause the most load.
import { html } from '../lit/lit-html.js';
import { number, rate, size } from '../format.js';
import { isRoot, rights } from '../rights.js';

const ROWS = 5;

export function heaviest(title, sources = []) {
  return html`<section class="panel load">
    <h2>${title} <small>per second</small></h2>
    ${sources.length === 0
      ? html`<p class="empty">${rights().data && !isRoot() ? 'Only users with the role root see them.' : 'None reported in the last ten seconds.'}</p>`
      : html`<table class="grid">
          <thead><tr><td></td><th>Reads</th><th>Writes</th><th>Traffic</th><th>Rejected</th></tr></thead>
          <tbody>${sources.slice(0, ROWS).map(row)}</tbody>
        </table>`}
  </section>`;
}

const row = (source) => html`<tr>
  <th scope="row" class="code">${source.name}</th>
  <td>${rate(source.reads_per_second)}</td>
  <td>${rate(source.writes_per_second)}</td>
  <td>${size(number(source.read_bytes_per_second) + number(source.written_bytes_per_second))}</td>
  <td class=${source.rejections_per_second ? 'late' : ''}>${rate(source.rejections_per_second)}</td>
</tr>`;
