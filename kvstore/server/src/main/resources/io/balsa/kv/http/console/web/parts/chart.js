import { html } from '../lit/lit-html.js';
import { rate } from '../format.js';

const WIDTH = 240;
const HEIGHT = 48;
const POINTS = 60;
const STEP_SECONDS = 2;

/** Adds up rates of several members. They all end now, but some may have started later. */
export function sum(series) {
  const length = Math.max(0, ...series.map((values) => values.length));
  return Array.from({ length }, (_, at) =>
    series.reduce((total, values) => total + (values[at - length + values.length] ?? 0), 0),
  );
}

/** A line for the last two minutes. */
export function chart(label, values) {
  const top = Math.max(1, ...values);
  const points = values.map((value, at) => {
    const x = WIDTH - ((values.length - 1 - at) * WIDTH) / (POINTS - 1);
    return `${x.toFixed(1)},${(HEIGHT - 1 - (value / top) * (HEIGHT - 4)).toFixed(1)}`;
  });
  const line = points.length > 1 ? `M${points.join('L')}` : '';
  const area = line && `${line}V${HEIGHT}H${points[0].split(',')[0]}Z`;
  return html`<figure class="chart">
    <svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" role="img"
      aria-label="${label}: at most ${rate(top)} per second in the last two minutes">
      <path class="area" d=${area}></path>
      <path class="line" d=${line}></path>
    </svg>
    <figcaption><span>${(POINTS * STEP_SECONDS) / 60} min ago</span><span>peak ${rate(Math.max(0, ...values))}/s</span><span>now</span></figcaption>
  </figure>`;
}
