// Sessions: clients with one lease for all their locks.

import { get, post } from './api.js'
import { confirm, duration, empty, errorNote, h, leaseBar, live, lockName, number, plural, table, update, visible } from './ui.js'

const PAGE_SIZE = 100

export function sessions(root) {
  let pages = 1
  return live(root, 900, async signal => {
    const all = []
    let next = ''
    for (let i = 0; i < pages && (i === 0 || next); i++) {
      const answer = await get('/v1/sessions', { pageSize: PAGE_SIZE, page: next }, { signal })
      all.push(...answer.sessions)
      next = answer.nextPage
    }
    // The store sorts sessions by their random ids.
    all.sort((a, b) => a.ownerLabel.localeCompare(b.ownerLabel) || a.handle.localeCompare(b.handle))
    return { all, next }
  }, ({ all, next }) => [
    h('div', { class: 'toolbar' }, h('h1', null, 'Sessions'), h('span', { class: 'count' }, `${number(all.length)}${next ? '+' : ''}`)),
    all.length === 0 && empty('No session is open.', 'A session is one lease for many locks. Clients that take single locks need none. ZooKeeper sessions and etcd leases are under Clients.'),
    all.length > 0 && table('Sessions', ['Client', 'Session', { text: 'Locks', class: 'number' }, { text: 'Waits', class: 'number' }, 'Lease', 'Namespace', ''],
      all.map(it => h('tr', { 'data-key': it.handle },
        h('td', null, h('bdi', null, visible(it.ownerLabel)) || 'no name'),
        h('td', { class: 'code' }, it.handle),
        h('td', { class: 'number' }, number(it.holds)),
        h('td', { class: 'number' }, number(it.waits)),
        h('td', null, leaseBar(it)),
        h('td', null, visible(it.namespace)),
        h('td', { class: 'action' }, h('button', { onclick: () => details(it) }, 'Show locks'))))),
    next && h('button', { class: 'more', onclick: () => { pages++ } }, `Show ${PAGE_SIZE} more`),
  ])
}

async function details(session) {
  const who = visible(session.ownerLabel) || session.handle
  const content = h('div', null, 'Loading…')
  const dialog = h('dialog', { 'aria-labelledby': 'dialog-title', onclose: () => dialog.remove() },
    h('h2', { id: 'dialog-title' }, `Session of ${who}`), content,
    h('div', { class: 'buttons' },
      h('button', { onclick: () => { dialog.close(); close(session, who) } }, 'Close the session…'),
      h('button', { onclick: () => dialog.close() }, 'Done')))
  // A link leads to another view.
  dialog.addEventListener('click', event => event.target.closest('a') && dialog.close())
  document.body.append(dialog)
  dialog.showModal()
  try {
    const { holds, waits } = await get('/v1/session', { sessionId: session.sessionId })
    update(content,
      h('h3', null, `Holds ${plural(session.holds, 'lock')}`),
      h('ul', null, holds.map(it => h('li', null, lockName(it.name), ` for ${duration(it.heldMs)}`))),
      session.waits > 0 && h('h3', null, `Waits for ${plural(session.waits, 'lock')}`),
      h('ul', null, waits.map(it => h('li', null, lockName(it)))))
  } catch (e) {
    content.replaceChildren(errorNote(e))
  }
}

function close(session, who) {
  confirm({
    title: `Close the session of ${who}?`,
    risk: `It loses ${plural(session.holds, 'lock')} at once, without a grace period, and its client may still be working. Other clients can get these locks immediately.`,
    button: 'Close the session',
    run: async () => {
      await post('/v1/session/close', { sessionId: session.sessionId })
      return `The session of ${who} is closed.`
    },
  })
}
