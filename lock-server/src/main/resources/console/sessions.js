// Sessions: clients with one lease for all their locks.

import { callerName, identify } from './access.js'
import { get, post } from './api.js'
import {
  announce, confirm, duration, empty, h, leaseBar, live, lockName, number, plural, problemText, sessionHex, sessionLink, table, visible,
} from './ui.js'

const PAGE_SIZE = 100
const SEARCHED_PAGE_SIZE = 1000

export function sessions(root, { contains = '' }) {
  let most = PAGE_SIZE
  const isMatch = it => [it.ownerLabel, it.handle, sessionHex(it.sessionId), it.metadata, it.namespace]
    .some(text => text.toLowerCase().includes(contains.toLowerCase()))
  const search = event => {
    event.preventDefault()
    location.hash = `#/sessions?contains=${encodeURIComponent(event.target.elements.contains.value.trim())}`
  }
  return live(root, 900, async signal => {
    const found = []
    let page = ''
    do {
      const answer = await get('/v1/sessions', { pageSize: contains ? SEARCHED_PAGE_SIZE : PAGE_SIZE, page }, { signal })
      found.push(...answer.sessions.filter(isMatch))
      page = answer.nextPage
    } while (page && found.length < most)
    // The store sorts sessions by their random ids.
    const all = found.slice(0, most).sort((a, b) => a.ownerLabel.localeCompare(b.ownerLabel) || a.handle.localeCompare(b.handle))
    return { all, hasMore: Boolean(page) || found.length > most }
  }, ({ all, hasMore }) => [
    h('div', { class: 'toolbar' }, h('h1', null, 'Sessions'), h('span', { class: 'count' }, `${number(all.length)}${hasMore ? '+' : ''}`),
      h('form', { class: 'choice', onsubmit: search }, h('input', {
        type: 'search', name: 'contains', value: contains, 'aria-label': 'Client, id or metadata', placeholder: 'Client, id or metadata',
      }))),
    all.length === 0 && empty(contains ? 'No session matches.' : 'No session is open.', 'A session is one lease for many locks. Clients that take single locks need none. To end a ZooKeeper session or an etcd lease, revoke one of its locks.'),
    all.length > 0 && table('Sessions', ['Client', 'Session', { text: 'Locks', class: 'number' }, { text: 'Waits', class: 'number' }, 'Lease', 'Namespace', 'Metadata'],
      all.map(it => h('tr', { 'data-key': it.handle },
        h('td', null, h('bdi', { class: 'owner' }, visible(it.ownerLabel) || 'no name')),
        h('td', null, sessionLink(it.sessionId)),
        h('td', { class: 'number' }, number(it.holds)),
        h('td', { class: 'number' }, number(it.waits)),
        h('td', null, leaseBar(it)),
        h('td', null, visible(it.namespace)),
        h('td', null, h('bdi', { class: 'owner' }, visible(it.metadata)))))),
    hasMore && h('button', { class: 'more', onclick: () => { most += PAGE_SIZE } }, `Show ${PAGE_SIZE} more`),
  ])
}

const nameOf = it => visible(it.ownerLabel) || it.handle

const firstOf = (shown, all) => shown.length < all && h('p', { class: 'more quiet' }, `These are the first ${number(shown.length)}.`)

/** One session, with all that `holdfast session` prints about it. */
export function session(root, { id = '' }) {
  return live(root, 900, signal => identify().then(() => get('/v1/session', { sessionId: id }, { signal })), ({ session: it, holds, waits }) => [
    h('div', { class: 'toolbar' }, h('h1', null, 'Session of ', h('bdi', null, nameOf(it))),
      h('div', { class: 'choice' }, h('button', { onclick: () => close(id).catch(e => announce(problemText(e))) }, 'Close the session…'))),
    table('Session', ['Session', 'Handle', 'Lease', 'TTL', 'Namespace', 'Metadata'], h('tr', null,
      h('td', { class: 'code' }, sessionHex(id)), h('td', { class: 'code' }, it.handle), h('td', null, leaseBar(it)),
      h('td', null, duration(it.ttlMs)), h('td', null, visible(it.namespace)), h('td', { class: 'end' }, h('bdi', null, visible(it.metadata))))),
    h('h2', null, `Holds ${plural(it.holds, 'lock')}`),
    holds.length > 0 && table('Locks', ['Lock', 'Mode', 'Held for', { text: 'Token', class: 'number' }], holds.map(hold => h('tr', { 'data-key': hold.name },
      h('td', null, lockName(hold.name)),
      h('td', null, hold.terms.permits ? plural(hold.terms.permits, 'permit') : hold.terms.mode.toLowerCase()),
      h('td', null, duration(hold.heldMs)),
      h('td', { class: 'number' }, hold.token)))),
    firstOf(holds, it.holds),
    waits.length > 0 && [h('h2', null, `Waits for ${plural(it.waits, 'lock')}`), h('ul', { class: 'waits' }, waits.map(name => h('li', null, lockName(name))))],
    firstOf(waits, it.waits),
  ])
}

async function close(sessionId) {
  const page = location.hash
  const { session: before } = await get('/v1/session', { sessionId })
  if (location.hash !== page) return
  confirm({
    title: `Close the session of ${nameOf(before)}?`,
    risk: `It loses ${plural(before.holds, 'lock')} at once, and any that it acquires meanwhile. There is no grace period, and its client may still be working. Other clients can get these locks immediately.`,
    button: 'Close the session',
    run: async () => {
      const { session: last, holds } = await get('/v1/session', { sessionId })
      await revokeAll(sessionId, holds, last.holds)
      await post('/v1/session/close', { sessionId })
      location.hash = '#/sessions'
      return `The session of ${nameOf(last)} is closed. It held ${plural(last.holds, 'lock')}.`
    },
  })
}

/**
 * Revokes the holds of a session before it is closed, because the history would otherwise say that the holder has
 * released them. An answer lists only the first holds of a session, so they are revoked in batches. A hold that is not
 * revoked here still ends when the session is closed.
 */
async function revokeAll(sessionId, firstHolds, count) {
  const revoke = ({ name, token }) =>
    post('/v1/lock/revoke', { name, ifToken: token, graceMs: '0', reason: 'its session was closed in the console', by: callerName() })
  // Stop after `count` holds, so that the loop ends even if the client keeps acquiring locks.
  for (let holds = firstHolds, left = count; holds.length > 0 && left > 0;) {
    await Promise.allSettled(holds.map(revoke))
    left -= holds.length
    if (left > 0) holds = (await get('/v1/session', { sessionId })).holds
  }
}
