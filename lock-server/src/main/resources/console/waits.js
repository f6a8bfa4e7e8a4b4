// Reads the wait-for graph: each edge is a client that waits for a lock, and a client that is in its way.

import { h, lockName, ownerText } from './ui.js'

export const ownerKey = owner => owner.id ?? `session ${owner.sessionId}`

/** The edges that belong to deadlocks. Without them, each chain of waits ends at a client that can continue. */
export const deadlocks = edges => cycles(edges.filter(it => it.blocking !== 'PROBABLE'))

/** Whether an answer of `/v1/waits` can lack deadlocks. */
export const lacksDeadlocks = waits => Boolean(waits.isCut && !waits.hasAllDeadlocks)

export const UNKNOWN_DEADLOCKS = 'Too many clients wait to tell whether there is a deadlock.'

/** The edges of certain and of probable deadlocks. */
export function cycles(edges) {
  let rest = edges.filter(it => it.blocking !== 'NONE')
  for (;;) {
    const waiters = new Set(rest.map(it => ownerKey(it.waiter)))
    const blockers = new Set(rest.map(it => ownerKey(it.blocker)))
    const next = rest.filter(it => waiters.has(ownerKey(it.blocker)) && blockers.has(ownerKey(it.waiter)))
    if (next.length === rest.length) return next
    rest = next
  }
}

/** The edges that lead from some owners to everybody for whom they wait, directly or not. */
export function chain(edges, owners) {
  const reached = new Set(owners.map(ownerKey))
  const found = new Set()
  for (let size = -1; size < found.size;) {
    size = found.size
    for (const edge of edges) {
      if (reached.has(ownerKey(edge.waiter))) {
        found.add(edge)
        reached.add(ownerKey(edge.blocker))
      }
    }
  }
  return [...found]
}

export const waitLine = edge => h('li', null,
  h('b', null, ownerText(edge.waiter, edge.waiterLabel, edge.waiterOrigin)), ' waits for ', lockName(edge.name),
  edge.isHolder ? ', held by ' : ', behind ', h('b', null, ownerText(edge.blocker, edge.blockerLabel, edge.blockerOrigin)))

/** Names the clients that wait for each other, or else the processes that probably do. */
export function deadlockNote(edges, probable = []) {
  const locked = deadlocks(edges)
  const [title, text, cycle] = locked.length > 0
    ? ['Deadlock. ', 'These clients wait for each other and cannot continue. Open a lock to find its holder. Stop that process, or else revoke the lock:', locked]
    : ['Probable deadlock. ', 'These processes wait for each other, unless another thread of one of them releases its lock. Standbys that wait for a lock to become leader look the same, and need no action:', probable.length > 0 ? probable : cycles(edges)]
  return cycle.length > 0 && h('section', { class: locked.length > 0 ? 'note bad' : 'note' },
    h('strong', null, title), text,
    h('ul', null, cycle.slice(0, 10).map(waitLine)))
}
