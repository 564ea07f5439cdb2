// Says in plain words why a member refused a request. The member's own words are always shown as well.
import { Unreachable } from './api.js';
import { ranges, rangeText } from './session.js';
import { state } from './store.js';

const EXPLANATIONS = [
  [/permission denied/, permissions],
  [/space exceeded/, () => 'The store is full. Delete keys and compact the history, or raise --quota-backend-bytes.'],
  [/no leader|not proposed/, () => 'The cluster has no leader, so nothing can be changed at the moment.'],
  [/timed out/, () => 'The cluster didn’t confirm the change in time. It may still take effect: look before you repeat it.'],
  [/in sync with leader|learner.*ready/, () => 'The learner is still copying data. Try again once it is in sync.'],
  [/unhealthy cluster/, () => 'After this change, too few members would be connected. Members that have just started count after five seconds.'],
  [/not enough started/, () => 'With this change, the members that answer would no longer be a majority.'],
  [/too many learner/, () => 'Promote or remove the current learner first, or raise --max-learners.'],
  [/root user does not have|root user does not exist|root user/, () => 'First add a user named root with the role root.'],
];

/** Returns { reason, advice }. */
export function explain(failure) {
  if (failure instanceof Unreachable) {
    return { reason: 'This member doesn’t answer.', advice: 'Try again in a moment. If you were changing something, first look whether it has taken effect.' };
  }
  const reason = failure.message.replace(/^(etcdserver: |mvcc: )+/, '');
  const advice = EXPLANATIONS.find(([pattern]) => pattern.test(failure.message))?.[1]() ?? '';
  return { reason: reason.charAt(0).toUpperCase() + reason.slice(1), advice };
}

function permissions() {
  if (!state.user) {
    return 'This needs a user with more permissions.';
  }
  const list = (access) => ranges(access).map(rangeText).join(', ') || 'nothing';
  return `${state.user.name} may read: ${list('READ')}\n${state.user.name} may change: ${list('WRITE')}`;
}
