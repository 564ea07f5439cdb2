// Calls of the member that serves this page.

const API = new URL('../v3/', document.baseURI);
const TIMEOUT_MS = 15_000;
const UNAUTHENTICATED = 16;

/** Why a call failed, with gRPC's code and the member's own words. */
export class ApiError extends Error {
  constructor({ code = 2, message = 'unknown error' }) {
    super(message);
    this.code = code;
  }

  /** Whether the user must log in, again or for the first time. */
  get needsLogin() {
    return this.code === UNAUTHENTICATED || /user name is empty|auth store is old/.test(this.message);
  }
}

/** The member doesn't answer at all. */
export class Unreachable extends Error {}

// The token lives as long as this tab. It is sent only in a header, so that no URL, log or other site ever contains it.
const TOKEN = 'balsa-token';

export const hasToken = () => sessionStorage.getItem(TOKEN) !== null;

export function setToken(token) {
  if (token === null) {
    sessionStorage.removeItem(TOKEN);
  } else {
    sessionStorage.setItem(TOKEN, token);
  }
}

async function send(path, body, signal) {
  const headers = { 'Content-Type': 'application/json' };
  if (hasToken()) {
    headers.Authorization = `Bearer ${sessionStorage.getItem(TOKEN)}`;
  }
  try {
    return await fetch(new URL(path, API), {
      method: 'POST',
      headers,
      body: JSON.stringify(body),
      signal,
      credentials: 'same-origin',
      cache: 'no-store',
    });
  } catch (failure) {
    throw signal.aborted && signal.reason?.name === 'AbortError' ? failure : new Unreachable(failure.message);
  }
}

async function failureOf(response) {
  try {
    return new ApiError(await response.json());
  } catch {
    return new ApiError({ message: `the member answered with HTTP status ${response.status}` });
  }
}

export async function call(path, body = {}, timeoutMs = TIMEOUT_MS) {
  const response = await send(path, body, AbortSignal.timeout(timeoutMs));
  if (!response.ok) {
    throw await failureOf(response);
  }
  return response.json();
}

/** Yields the results of a streaming call until the signal aborts it. */
export async function* stream(path, body, signal) {
  const response = await send(path, body, signal);
  if (!response.ok) {
    throw await failureOf(response);
  }
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    let chunk;
    try {
      chunk = await reader.read();
    } catch (failure) {
      throw signal.aborted ? failure : new Unreachable(failure.message);
    }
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
}
