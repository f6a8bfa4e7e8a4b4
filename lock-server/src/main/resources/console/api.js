// Calls the HTTP API of the node that serves this page.

const TOKEN = 'holdfast-access-token'
const TIMEOUT_MS = 5000

/** An answer that is an error, or no answer (status 0). */
class Problem extends Error {
  constructor(status, body) {
    super(body.detail || body.title || 'The node did not answer')
    this.status = status
    this.reason = body.reason || ''
    this.metadata = body.metadata || {}
    this.answer = body.answer
    this.mayHaveHappened = body.mayHaveHappened === true
  }
}

/** The page has stopped waiting for an answer. */
class SlowAnswer extends Problem {
  isSlow = true

  constructor() {
    super(504, { reason: 'NO_LEADER', detail: 'The node did not answer in time. The cluster may have no leader.' })
  }
}

/** The time for an answer can also end while its body arrives. */
const rethrow = e => { throw e.name === 'TimeoutError' ? new SlowAnswer() : e }

/** Receives `status` events: whether the node answers, and whether it needs an access token. */
export const connection = Object.assign(new EventTarget(), { lostSince: 0, needsToken: false })

function report(lostSince, needsToken) {
  if (connection.lostSince !== lostSince || connection.needsToken !== needsToken) {
    const before = connection.lostSince
    Object.assign(connection, { lostSince, needsToken })
    connection.dispatchEvent(new CustomEvent('status', { detail: { before } }))
  }
}

export const hasAccessToken = () => Boolean(sessionStorage.getItem(TOKEN))

/** Keeps an access token only if the node accepts it. Otherwise it throws the reason. */
export async function signIn(token) {
  const odd = token.match(/[^!-~]/u)?.[0]
  if (odd) {
    const code = odd.codePointAt(0).toString(16).toUpperCase().padStart(4, '0')
    throw new Problem(400, { detail: `This is no access token: it contains “${odd}” (U+${code}). Paste it without quotes and spaces.` })
  }
  await send('/v1/caller', { headers: { Authorization: `Bearer ${token}` } })
  sessionStorage.setItem(TOKEN, token)
  report(0, false)
}

export const forgetAccessToken = () => sessionStorage.removeItem(TOKEN)

async function send(path, options, timeoutMs) {
  const timeout = AbortSignal.timeout(timeoutMs || TIMEOUT_MS)
  const signals = [timeout, options.signal].filter(Boolean)
  const headers = { ...options.headers }
  const token = sessionStorage.getItem(TOKEN)
  if (token) headers.Authorization ??= `Bearer ${token}`
  let response
  try {
    response = await fetch(path, { ...options, headers, cache: 'no-store', signal: AbortSignal.any(signals) })
  } catch (e) {
    if (options.signal?.aborted) throw e
    // Without a leader, a node delays its answers, except those about the nodes.
    if (timeout.aborted && path !== '/v1/nodes') throw new SlowAnswer()
    report(connection.lostSince || Date.now(), connection.needsToken)
    throw new Problem(0, { detail: 'The node that serves this page does not answer.' })
  }
  // Some pages need no token, and an answer can be for another token than the present one.
  const isVerdict = (path === '/v1/caller' || response.status === 401) && !options.headers?.Authorization && token === sessionStorage.getItem(TOKEN)
  report(0, isVerdict ? response.status === 401 : connection.needsToken)
  if (!response.ok) {
    throw new Problem(response.status, await response.json().catch(() => ({ title: response.statusText })))
  }
  return response
}

function query(parameters = {}) {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined)
  return given.length ? `?${new URLSearchParams(given)}` : ''
}

export async function get(path, parameters, options = {}) {
  return (await send(path + query(parameters), options, options.timeoutMs)).json().catch(rethrow)
}

/** Reads from the leader. If there is none, reads the state of this node, and adds `isStale` to the answer. */
export async function getOrStale(path, parameters, options = {}) {
  try {
    return await get(path, parameters, { ...options, timeoutMs: 3000 })
  } catch (e) {
    if (e.reason !== 'NO_LEADER' && e.reason !== 'OUTCOME_UNKNOWN') throw e
    return { ...(await get(path, { ...parameters, stale: true }, options)), isStale: true }
  }
}

export async function text(path, options = {}) {
  return (await send(path, options)).text()
}

/** Changes something. The node executes the request once, even if the browser repeats it. */
export async function post(path, body, timeoutMs = 60_000) {
  const headers = { 'Content-Type': 'application/json', 'Idempotency-Key': crypto.getRandomValues(new Uint32Array(4)).join('-') }
  return (await send(path, { method: 'POST', headers, body: JSON.stringify(body) }, timeoutMs)).json()
}

/** Reads server-sent events until the stream ends. `EventSource` cannot send an access token. */
export async function* events(parameters, lastId, signal) {
  const headers = lastId ? { 'Last-Event-ID': lastId } : {}
  const response = await send('/v1/events' + query(parameters), { headers, signal }, 2 ** 31 - 1)
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (;;) {
    const { done, value } = await reader.read()
    if (done) return
    const blocks = (rest + value).split('\n\n')
    rest = blocks.pop()
    yield blocks.map(block =>
      Object.fromEntries(block.split('\n').map(line => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 2)])))
  }
}
