// Requests to the member that serves this page, and how they fail.

const API = new URL('../v3/', document.baseURI);

// gRPC's status codes.
const UNKNOWN = 2;
const UNAUTHENTICATED = 16;

/** The codes of a request that may have reached the log: cancelled, unknown, deadline exceeded, aborted, internal and unavailable. */
const UNCERTAIN_CODES = [1, UNKNOWN, 4, 10, 13, 14];

/** The errors that have such a code, but are raised before anything happens. */
const CERTAIN_ERRORS = /^etcdserver: (no leader|unhealthy cluster|re-configuration failed)|^balsa: this (member isn't ready|standby)|it had no effect$/;

/** Why a call failed, with gRPC's code and the member's own words. */
export class ApiError extends Error {
  constructor({ code = UNKNOWN, message = 'unknown error' }) {
    super(message);
    this.code = code;
  }

  /** Whether the user must log in, again or for the first time. The end of a watch has only a text. */
  get needsLogin() {
    return this.code === UNAUTHENTICATED || /user name is empty|auth store is old|invalid auth token/.test(this.message);
  }

  get isDenied() {
    return /permission denied/.test(this.message);
  }

  get hadNoEffect() {
    return !UNCERTAIN_CODES.includes(this.code) || CERTAIN_ERRORS.test(this.message);
  }
}

/** The member doesn't answer at all. */
export class Unreachable extends Error {}

/** A change was sent, and may or may not take effect. The cause says what happened instead of an answer. */
export class UnknownOutcome extends Error {}

const unreachable = (failure) => {
  throw new Unreachable(failure.message);
};

/** The token is sent only in a header, so that no URL, log or other site ever contains it. */
async function send(path, body, token, signal) {
  const response = await fetch(new URL(path, API), {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', ...(token === null ? {} : { Authorization: `Bearer ${token}` }) },
    body: JSON.stringify(body),
    signal,
    credentials: 'same-origin',
    cache: 'no-store',
  }).catch(unreachable);
  if (!response.ok) {
    const answer = await response.json().catch(() => ({ message: `the member answered with HTTP status ${response.status}` }));
    throw new ApiError(answer.error?.message ? answer.error : answer);
  }
  return response;
}

export async function post(path, body, token, signal) {
  const response = await send(path, body, token, signal);
  return response.json().catch(unreachable);
}

/** Yields the results of a streaming call until it fails, or the signal aborts it. */
export async function* postStream(path, body, token, signal) {
  const response = await send(path, body, token, signal);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  try {
    let rest = '';
    for (;;) {
      const chunk = await reader.read().catch(unreachable);
      if (chunk.done) {
        throw new Unreachable('the member has ended the stream');
      }
      const lines = (rest + chunk.value).split('\n');
      rest = lines.pop();
      for (const line of lines) {
        const { result, error } = JSON.parse(line);
        if (error) {
          throw new ApiError(error);
        }
        yield result;
      }
    }
  } finally {
    reader.cancel().catch(() => {}); // A browser opens only six connections to a member.
  }
}
