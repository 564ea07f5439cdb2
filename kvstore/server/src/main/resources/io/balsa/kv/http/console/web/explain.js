// Says in plain words why a request failed. The member's own words are always shown as well.
import { UnknownOutcome, Unreachable } from './api.js';
import { nameLabel, rangeLabel } from './notation.js';
import { below, within } from './ranges.js';
import { permitted, rights } from './rights.js';
import { userName } from './session.js';

const EXPLANATIONS = [
  [/permission denied/, permissions],
  [/space exceeded/, () => 'The store is full. Delete keys and compact the history, or raise --quota-backend-bytes.'],
  [/no leader/, () => 'The cluster has no leader at the moment.'],
  [/timed out|deadline exceeded/, () => 'This member hasn’t reached a majority in time.'],
  [/in sync with leader|learner.*ready/, () => 'The learner is still copying data. Try again once it is in sync.'],
  [/unhealthy cluster/, () => 'After this change, too few members would be connected. Members that have just started count after five seconds.'],
  [/not enough started/, () => 'With this change, the members that answer would no longer be a majority.'],
  [/too many learner/, () => 'Promote or remove the current learner first, or raise --max-learners.'],
  [/root user/, () => 'First add a user named root with the role root.'],
  [/invalid auth token|auth store is old|user name is empty/, () => 'Your session had ended, so nothing was changed.'],
];

const sentence = (text) => (/[.!?…]$/.test(text) ? text : `${text}.`);

/** Returns { reason, advice }. */
export function explain(failure) {
  if (failure instanceof UnknownOutcome) {
    const advice = `${explain(failure.cause).reason} The change may have been made, or may still take effect. Look before you repeat it.`;
    return { reason: 'The outcome is unknown.', advice };
  }
  if (failure instanceof Unreachable) {
    return { reason: 'This member doesn’t answer.', advice: '' };
  }
  const reason = failure.message.replace(/^(rpc error: code = \w+ desc = |etcdserver: |mvcc: |balsa: )+/, '');
  const advice = EXPLANATIONS.find(([pattern]) => pattern.test(failure.message))?.[1]() ?? '';
  return { reason: sentence(reason.charAt(0).toUpperCase() + reason.slice(1)), advice };
}

function permissions() {
  if (userName() === null || !rights().data) {
    return 'This needs a user with more permissions.';
  }
  const name = nameLabel(userName());
  const list = (access) => within(permitted(access), below('')).map(rangeLabel).join(', ') || 'nothing';
  return `${name} may read: ${list('READ')}\n${name} may change: ${list('WRITE')}`;
}
