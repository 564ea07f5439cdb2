// Shows the health report. The member judges the cluster; this page only notices when the report is too old.
import { html } from '../lit/lit-html.js';
import { clusterStatus, isStale } from '../cluster.js';
import { clock } from '../format.js';

const SEVERITIES = {
  OK: { level: 'ok', label: 'Healthy' },
  WARNING: { level: 'warn', label: 'Warning' },
  CRITICAL: { level: 'bad', label: 'Critical' },
};
const UNKNOWN = { level: 'unknown', label: 'Unknown' };

const styleOf = ({ severity = 'OK' }) => SEVERITIES[severity] ?? UNKNOWN;

/** Returns { level, label, title } for the whole cluster. */
export function verdict() {
  const status = clusterStatus().data?.status;
  if (!status?.health || isStale()) {
    return { ...UNKNOWN, title: 'No current report' };
  }
  return { ...styleOf(status.health), title: status.health.findings?.[0].summary ?? status.health.summary };
}

export function report() {
  const { data, readAt } = clusterStatus();
  const { level, label } = verdict();
  const { summary, findings = [], unknown = [], restriction } = data.status.health ?? {};
  return html`<section class="report" aria-label="Health">
    <p class="notice ${level}" role="status">
      <strong>${label}.</strong> ${isStale() ? `The last report is from ${clock(readAt)}: ` : ''}${summary}
    </p>
    ${findings.map(finding)}
    ${unknown.length > 0 ? html`<p class="notice"><strong>Unknown:</strong> ${unknown.join('; ')}</p>` : ''}
    ${restriction ? html`<p class="notice">${withCode(restriction)}</p>` : ''}
  </section>`;
}

/** Only the first finding is unfolded, because the others are often its symptoms. */
function finding(one, index) {
  const { level, label } = styleOf(one);
  return html`<details class="panel finding ${level}" ?open=${index === 0}>
    <summary><span class="badge ${level}">${label}</span> <strong>${one.summary}</strong> <small class="code">${one.cause}</small></summary>
    <p>${withCode(one.detail)}</p>
    <p><strong>Next:</strong> ${withCode(one.remedy)}</p>
  </details>`;
}

const withCode = (text = '') => text.split('`').map((part, i) => (i % 2 === 1 ? html`<code>${part}</code>` : part));
