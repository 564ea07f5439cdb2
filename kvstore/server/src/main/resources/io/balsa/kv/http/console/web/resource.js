// The only place where the page keeps what it has read or what the user has chosen.
//
// A view asks for its data whenever it is rendered. The first request loads the data, and the first rendering that doesn't ask
// discards it. So no view has to be opened, refreshed or closed, and none can keep data for the next user.
import { update } from './page.js';

/** The page is rendered each second, so this pause has data read every two seconds. */
const PAUSE_MS = 1500;

/** Data is stale if it should have been replaced this long ago. It also ages while the tab is hidden or the computer sleeps. */
const LATE_MS = 8000;

/**
 * What is known about some data. Stale data may no longer be true, because a later attempt to read it has failed or is late.
 *
 * @template T
 * @typedef {{ state: 'loading', data?: undefined, failure?: undefined }
 *   | { state: 'fresh', data: T, readAt: number, failure?: undefined }
 *   | { state: 'stale', data: T, readAt: number, failure?: unknown }
 *   | { state: 'failed', data?: undefined, failure: unknown }} Known
 */

/**
 * Reads data. It may reuse parts of what it has returned before.
 *
 * @template T
 * @typedef {(signal: AbortSignal, former: T | undefined) => Promise<T>} Load
 */

/** @typedef {Map<string, { value: unknown, life: AbortController }>} Shelf */

/** @type {Shelf} */
const shown = new Map();

/** @type {Shelf} */
const kept = new Map();

/** @type {Set<string>} */
const asked = new Set();

/**
 * @template T
 * @param {Shelf} shelf
 * @param {string} id
 * @param {(signal: AbortSignal) => T} create
 * @returns {T}
 */
function take(shelf, id, create) {
  let entry = shelf.get(id);
  if (!entry) {
    const life = new AbortController();
    entry = { value: create(life.signal), life };
    shelf.set(id, entry);
  }
  return /** @type {T} */ (entry.value);
}

/**
 * @param {Shelf} shelf
 * @param {Set<string>} except
 */
function discard(shelf, except = new Set()) {
  for (const [id, { life }] of shelf) {
    if (!except.has(id)) {
      shelf.delete(id);
      life.abort();
    }
  }
}

/**
 * Returns an object that lives while the page shows it, and at most as long as the login.
 *
 * @template T
 * @param {string} id
 * @param {(signal: AbortSignal) => T} create receives the signal of the object's end
 */
export function whileShown(id, create) {
  asked.add(id);
  return take(shown, id, create);
}

/**
 * Like whileShown, for work that the user would miss. It lasts until Log out, or until the user or the cluster is another one.
 *
 * @template T
 * @param {string} id
 * @param {(signal: AbortSignal) => T} create
 */
export const whileSameUser = (id, create) => take(kept, id, create);

/**
 * Runs the function that describes the whole page, and discards what it hasn't asked for.
 *
 * @template T
 * @param {() => T} page
 */
export function keepingOnly(page) {
  asked.clear();
  const result = page();
  discard(shown, asked);
  return result;
}

export const discardShown = () => discard(shown);

export function discardAll() {
  discard(shown);
  discard(kept);
}

/** @template T */
class Resource {
  /** @type {Known<T>} */
  #known = { state: 'loading' };
  /** @type {string | undefined} */
  #version;
  /** @type {AbortController | null} */
  #attempt = null;
  #dueAt = Date.now();

  /** @param {AbortSignal} life */
  constructor(life) {
    life.addEventListener('abort', () => this.#attempt?.abort());
  }

  /**
   * @param {Load<T>} load
   * @param {string | undefined} version
   * @returns {Known<T>}
   */
  get(load, version) {
    const now = Date.now();
    const wasClockSetBack = Number.isFinite(this.#dueAt) && this.#dueAt > now + PAUSE_MS;
    if (version !== this.#version || wasClockSetBack) {
      this.#dueAt = Math.min(this.#dueAt, now);
    }
    const known = this.#known;
    if (!this.#attempt && now >= this.#dueAt && (!document.hidden || known.state === 'loading')) {
      this.#read(load, version);
    }
    return known.state === 'fresh' && now - this.#dueAt > LATE_MS ? { ...known, state: 'stale' } : known;
  }

  /** Also gives up a running attempt, which may have read the former state. */
  outdate() {
    this.#attempt?.abort();
    this.#attempt = null;
    this.#dueAt = Math.min(this.#dueAt, Date.now());
  }

  /**
   * @param {Load<T>} load
   * @param {string | undefined} version
   */
  async #read(load, version) {
    const attempt = new AbortController();
    this.#attempt = attempt;
    this.#version = version;
    const former = this.#known;
    /** @type {Known<T>} */
    let known;
    try {
      known = { state: 'fresh', data: await load(attempt.signal, former.data), readAt: Date.now() };
    } catch (failure) {
      const isDenied = failure instanceof Error && 'isDenied' in failure && failure.isDenied;
      known = 'readAt' in former && !isDenied ? { ...former, state: 'stale', failure } : { state: 'failed', failure };
    }
    if (!attempt.signal.aborted) {
      this.#attempt = null;
      this.#known = known;
      this.#dueAt = known.state === 'fresh' && version !== undefined ? Infinity : Date.now() + PAUSE_MS;
      update();
    }
  }
}

/**
 * Returns what is known about some data, and reads it if it is due. A failed attempt is repeated. Data that the user may no longer
 * read is discarded.
 *
 * @template T
 * @param {string} id names the data: what was read under one id is never shown under another
 * @param {Load<T>} load
 * @param {string} [version] the data is read again when this changes; without it, every two seconds
 * @returns {Known<T>}
 */
export const resource = (id, load, version) =>
  whileShown(id, (life) => /** @type {Resource<T>} */ (new Resource(life))).get(load, version);

/** Reads everything again now, for example after a change. */
export function reloadAll() {
  for (const { value } of shown.values()) {
    if (value instanceof Resource) {
      value.outdate();
    }
  }
  update();
}
