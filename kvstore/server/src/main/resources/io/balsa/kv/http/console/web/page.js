// The loop that renders the page.

/** @type {() => void} */
let draw = () => {};
let isScheduled = false;

/**
 * Starts the loop. It also renders each second, because data ages.
 *
 * @param {() => void} page
 */
export function renderWith(page) {
  draw = page;
  setInterval(update, 1000);
  document.addEventListener('visibilitychange', update);
  update();
}

/** Renders the page once all changes of the current task are made. */
export function update() {
  if (!isScheduled) {
    isScheduled = true;
    queueMicrotask(() => {
      isScheduled = false;
      draw();
    });
  }
}
