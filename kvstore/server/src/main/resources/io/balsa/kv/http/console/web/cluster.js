// Follows the status of the cluster, and notices when this page's member stops answering.
import { ApiError, Unreachable, call } from './api.js';
import { number } from './format.js';
import { logOut } from './session.js';
import { state, update } from './store.js';

const PAUSE_MS = 2000;
const TIMEOUT_MS = 5000;

let timer = 0;
let listener = () => {};

/** Starts to poll. Calls onWrite whenever the store has changed since the previous answer. */
export function follow(onWrite) {
  listener = onWrite;
  document.addEventListener('visibilitychange', poll);
  return poll();
}

/** Asks now instead of after the pause, for example after an action. */
export async function poll() {
  clearTimeout(timer);
  if (document.hidden || state.login) {
    return;
  }
  try {
    const status = await call('balsa/status', {}, TIMEOUT_MS);
    const hasChanged = state.status !== null && revisionOf(state.status) !== revisionOf(status);
    update({ status, outage: null });
    if (hasChanged) {
      listener();
    }
  } catch (failure) {
    onFailure(failure);
  }
  clearTimeout(timer);
  timer = setTimeout(poll, PAUSE_MS);
}

const revisionOf = (status) => number(status.header.revision);

function onFailure(failure) {
  if (failure instanceof ApiError && failure.needsLogin) {
    logOut(state.user ? 'Your session has ended. Log in again.' : '');
  } else {
    const error = failure instanceof Unreachable ? '' : failure.message;
    update({ outage: { since: state.outage?.since ?? Date.now(), error } });
  }
}

export const members = () => state.status?.members ?? [];

/** The member that serves this page. */
export const self = () => members().find(({ member }) => member.ID === state.status.header.member_id);

export const leader = () => members().find(({ member }) => member.ID === state.status.leader);

export const nameOf = (id) => {
  const found = members().find(({ member }) => member.ID === id);
  return found ? titleOf(found.member) : `member ${BigInt(id ?? 0).toString(16)}`;
};

/** A member has no name until its first start. */
export const titleOf = (member) => member.name || `new member at ${member.peerURLs[0].replace(/^https?:\/\//, '')}`;
