// What the user may do, and reads that keep within these permissions. The nodes enforce them; this only avoids refusals.

import { connection, get, getOrStale } from './api.js'
import { h, visible } from './ui.js'

const KEPT_MS = 3000
const RANKED = 1000

let caller
let askedAt = -Infinity

/** Asks the node who the user is, unless that is known from the last seconds. */
export async function identify() {
  if (!connection.needsToken && performance.now() - askedAt < KEPT_MS) return caller
  caller = await get('/v1/caller')
  askedAt = performance.now()
  return caller
}

/** The name of the signed-in principal; empty if there is none. */
export const callerName = () => (connection.needsToken ? '' : caller?.name ?? '')

export function forgetCaller() {
  caller = undefined
  askedAt = -Infinity
}

/** The beginnings of the names for which the user has a permission, sorted. None begins with another one. */
export function prefixes(permission) {
  const all = (caller?.permissions || [])
    .filter(it => permission === 'READ' || it.permission === permission || it.permission === 'ADMIN')
    .map(it => it.prefix)
  return [...new Set(all)].filter(it => !all.some(other => other !== it && it.startsWith(other))).sort()
}

/** Whether the user is known to have a permission for a lock, or for all locks. */
export const may = (permission, name = '') => prefixes(permission).some(it => name.startsWith(it))

export const isLimited = () => Boolean(caller) && !connection.needsToken && !may('READ')

/** Says which locks a view shows, if these are not all. */
export const scopeNote = more => isLimited() && h('p', { class: 'note' },
  'The principal ', h('b', null, caller.name),
  prefixes('READ').length > 0
    ? [' can see only locks that begin with ', prefixes('READ').map((it, i) => [i > 0 && ' or ', h('bdi', { class: 'code' }, visible(it))]), '.']
    : ' has no permission to see locks.',
  more && ` ${more}`)

/** A page of the locks that begin with `prefix`, of those that the user may read. */
export async function listLocks({ prefix = '', after = '', pageSize }, options) {
  await identify()
  const within = prefixes('READ').filter(it => it.startsWith(prefix))
  // If the user may read none of them, the node says so.
  const scopes = within.length ? within.filter(it => it > after || after.startsWith(it)) : [prefix]
  let page = { locks: [], more: false }
  for (const scope of scopes) {
    if (page.more || page.locks.length >= pageSize) return { ...page, more: true }
    const parameters = { prefix: scope, after: after.startsWith(scope) ? after : '', pageSize: pageSize - page.locks.length, maxWaiters: 1 }
    const answer = await getOrStale('/v1/locks', parameters, options)
    page = { ...answer, isStale: page.isStale || answer.isStale, locks: [...page.locks, ...answer.locks] }
  }
  return page
}

/** A ranking. Nodes rank only all locks, so the page ranks those of a user with prefixes itself; `isPartial` if they are too many. */
export async function topLocks(by, size, options) {
  await identify()
  const measure = { WAITERS: it => it.waiterCount, HELD_LONGEST: it => (it.holders[0] ? Number(it.holders[0].heldMs) + 1 : 0) }[by]
  if (!isLimited()) return get('/v1/top-locks', { by, size }, options)
  if (!measure) throw new Error('This ranking needs the permission read for all locks')
  const page = await listLocks({ pageSize: RANKED }, options)
  const ranked = page.locks.filter(it => measure(it) > 0).sort((a, b) => measure(b) - measure(a))
  return { ...page, isPartial: page.more, locks: ranked.slice(0, size).map(lock => ({ lock })) }
}

export const partialNote = ranking => ranking?.isPartial && h('p', { class: 'quiet' }, 'Only the first of your locks by name are ranked.')

/**
 * Searches all locks in rounds, some pages at a time. Returns a function that reads the next pages and returns what is
 * `found`, the number of locks `searched`, and whether a round `isComplete`.
 */
export function scanner(matches, most = Infinity) {
  let found = new Map()
  let round = new Map()
  let after = ''
  let searched = 0
  let isComplete = false
  return async signal => {
    let page
    for (let i = 0; i < 4; i++) {
      page = await listLocks({ after, pageSize: 1000 }, { signal })
      for (const lock of page.locks.filter(matches).slice(0, most - round.size)) {
        round.set(lock.name, lock)
        found.set(lock.name, lock)
      }
      searched += page.locks.length
      after = page.more ? page.locks.at(-1).name : ''
      if (!page.more) {
        isComplete = true
        found = round
        round = new Map()
        break
      }
    }
    return { found: [...found.values()], searched, isComplete, isStale: page.isStale, header: page.header }
  }
}
