// The status of the cluster, which also tells whether this page's member answers.
import { resource } from './resource.js';
import { rights } from './rights.js';
import { call, loginPrompt, publicStatus } from './session.js';

const TIMEOUT_MS = 5000;

/** Its data has the `status`, whether it `isPublic`, and the failure with which the complete one was `refused`. */
export const clusterStatus = () => resource('status', readStatus);

/** Falls back to the public status, because a login needs a quorum, and a starting member can't check permissions. */
async function readStatus(signal) {
  let refused = null;
  if (loginPrompt() === null) {
    try {
      return { status: await call('balsa/status', {}, signal, TIMEOUT_MS), isPublic: false, refused };
    } catch (failure) {
      refused = failure;
    }
  }
  return { status: await publicStatus(signal, TIMEOUT_MS), isPublic: true, refused };
}

const status = () => clusterStatus().data?.status;

const isDoubtful = ({ state }) => state === 'stale' || state === 'failed';

/** Whether the status may no longer be true. */
export const isStale = () => isDoubtful(clusterStatus());

/** Whether the member answers, but may lack changes that a majority has made. */
export const mayBeBehind = () => !isStale() && (isDoubtful(rights()) || (status() !== undefined && !status().leader));

/** Changes whenever a read of keys may have another result, and all the time while that is unknown. */
export function storeVersion() {
  const details = self()?.details;
  if (!details || isStale()) {
    return undefined;
  }
  return [status().header.revision, details.compact_revision, details.started_unix_ms, rights().data?.version].join();
}

export const members = () => status()?.members ?? [];

/** The member that serves this page. */
export const self = () => members().find(({ member }) => member.ID === status().header.member_id);

export const leader = () => members().find(({ member }) => member.ID === status().leader);

export const nameOf = (id) => {
  const found = members().find(({ member }) => member.ID === id);
  return found ? titleOf(found.member) : `member ${BigInt(id ?? 0).toString(16)}`;
};

/** A member has no name until its first start. */
export const titleOf = (member) => member.name || `new member at ${member.peerURLs?.[0].replace(/^https?:\/\//, '') ?? 'an unknown address'}`;
