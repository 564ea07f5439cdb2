// The login: who uses the page, and with which cluster. Every call is made in its name, and what was read ends with it.
import { ApiError, UnknownOutcome, post, postStream } from './api.js';
import { update } from './page.js';
import { discardAll, discardShown } from './resource.js';
import { link, route } from './route.js';

const TIMEOUT_MS = 15_000;

// Unlike etcd's call, this one always returns a token that can be logged out.
const LOGIN = 'balsa/login';

// The login lasts as long as this tab.
const TOKEN = 'balsa-token';
const NAME = 'balsa-user';

const OTHER_CLUSTER = 'Another cluster now answers at this address. What this page had read from the former one is discarded.';

/**
 * `user` and `token` are null without authentication. While the page asks for a login, `prompt` says why, and `user` is still
 * the former one. `hasRead` says whether that user has seen any data.
 */
let login = { user: sessionStorage.getItem(NAME), token: sessionStorage.getItem(TOKEN), prompt: null, hasRead: false };
let cluster = null;

/** What the user should know about the page's loss of its data, or ''. */
export let announcement = '';

export function announce(text) {
  announcement = text;
  update();
}

/** The name of the user who is logged in, or null. */
export const userName = () => (login.token === null ? null : login.user);

/** Why the page asks for a login, which may be ''; null if it doesn't. */
export const loginPrompt = () => login.prompt;

function replace(next) {
  login = next;
  if (next.token === null) {
    sessionStorage.removeItem(TOKEN);
    sessionStorage.removeItem(NAME);
  } else {
    sessionStorage.setItem(TOKEN, next.token);
    sessionStorage.setItem(NAME, next.user);
  }
  discardShown();
  update();
}

/** Discards all that the user has left, including the name of a key in the address. */
function forgetUser() {
  discardAll();
  if (login.hasRead) {
    const { view } = route();
    history.replaceState(null, '', link(view === 'key' ? 'keys' : view));
  }
  login.hasRead = false;
}

/** Continues as a user, or with two nulls without authentication. */
export function begin(user, token) {
  if (user !== login.user) {
    forgetUser();
  }
  replace({ user, token, prompt: null, hasRead: login.hasRead });
}

/** Asks for a login. The user's draft and watch wait for the same user. */
export const endLogin = (prompt) => replace({ ...login, token: null, prompt });

export async function logIn(name, password) {
  const { token } = await call(LOGIN, { name, password });
  begin(name, token);
}

/** Empties the page at once, and then has the cluster end the token. */
export async function logOut() {
  const { token } = login;
  forgetUser();
  endLogin('');
  const own = login;
  try {
    await post('balsa/logout', {}, token, limited(null, TIMEOUT_MS));
  } catch (failure) {
    if (!failure.needsLogin && own === login) {
      endLogin('The cluster hasn’t confirmed the logout. Your token may stay valid until it expires.');
    }
  }
}

// The Back button can revive a page whose user has since logged out on a later one.
addEventListener('pageshow', ({ persisted }) => {
  if (persisted && sessionStorage.getItem(TOKEN) !== login.token) {
    begin(sessionStorage.getItem(NAME), sessionStorage.getItem(TOKEN));
  }
});

/** Ends a login that the member no longer accepts. */
function noticeFailure(failure, own) {
  if (failure instanceof ApiError && failure.needsLogin && own === login && own.prompt === null) {
    const anonymous = own.hasRead ? 'Authentication is on. Log in to continue.' : '';
    endLogin(own.token === null ? anonymous : 'Your session has ended. Log in again.');
  }
}

/** Throws, and starts anew, if an answer is from another cluster than the earlier ones. */
function requireSameCluster({ header }) {
  const former = cluster;
  cluster = header?.cluster_id ?? cluster;
  if (former !== null && former !== cluster) {
    forgetUser();
    begin(null, null);
    announce(OTHER_CLUSTER);
    throw new Error(OTHER_CLUSTER);
  }
}

const limited = (signal, timeoutMs) => AbortSignal.any([AbortSignal.timeout(timeoutMs), ...(signal ? [signal] : [])]);

/** Makes a call that changes nothing. */
export async function call(path, body, signal, timeoutMs = TIMEOUT_MS) {
  const own = login;
  try {
    const answer = await post(path, body, own.token, limited(signal, timeoutMs));
    requireSameCluster(answer);
    own.hasRead ||= path.startsWith('balsa/') && path !== LOGIN;
    return answer;
  } catch (failure) {
    noticeFailure(failure, own);
    throw failure;
  }
}

/** Reads the public status, which says nothing about the login. A member that is starting may not know its cluster yet. */
export const publicStatus = (signal, timeoutMs) => post('balsa/public-status', {}, null, limited(signal, timeoutMs));

/** Makes a call that changes something. Every failure except UnknownOutcome means that nothing has changed. */
export async function change(path, body = {}) {
  const own = login;
  // Since the page's last call, another cluster may have taken the address.
  await call('cluster/member/list', {});
  if (own !== login) {
    throw new Error('Your session had ended, so nothing was changed.');
  }
  try {
    return await call(path, body);
  } catch (failure) {
    throw failure instanceof ApiError && failure.hadNoEffect ? failure : new UnknownOutcome(failure.message, { cause: failure });
  }
}

/** Yields the answers to a request for a watch. Throws if the member cancels it for another reason than a compaction. */
export async function* watchAnswers(create_request, signal) {
  const own = login;
  try {
    for await (const answer of postStream('watch', { create_request }, own.token, signal)) {
      signal.throwIfAborted();
      requireSameCluster(answer);
      if (answer.canceled && !(answer.compact_revision > 0)) {
        throw new ApiError({ message: answer.cancel_reason || 'the member has cancelled the watch' });
      }
      yield answer;
    }
  } catch (failure) {
    noticeFailure(failure, own);
    throw failure;
  }
}
