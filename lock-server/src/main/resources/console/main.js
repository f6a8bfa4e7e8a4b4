// Starts the console: header, navigation, search, and one view at a time.

import { forgetCaller, listLocks } from './access.js'
import { connection, setAccessToken } from './api.js'
import { clients } from './clients.js'
import { cluster, follow, health } from './cluster.js'
import { elections } from './elections.js'
import { events } from './events.js'
import { jobs } from './jobs.js'
import { lock } from './lock.js'
import { locks } from './locks.js'
import { nodes } from './nodes.js'
import { overview } from './overview.js'
import { principals } from './principals.js'
import { sessions } from './sessions.js'
import { announce, duration, field, h, lockLink, time, update } from './ui.js'

const VIEWS = { '': overview, locks, lock, jobs, sessions, clients, elections, events, nodes, principals }
const TITLES = { '': 'Overview', locks: 'Locks', lock: 'Lock', jobs: 'Jobs', sessions: 'Sessions', clients: 'Clients', elections: 'Elections', events: 'Events', nodes: 'Nodes', principals: 'Principals' }
const main = document.getElementById('main')
const search = document.getElementById('search').elements.lock
let stop = () => {}
let shown = ''

function show() {
  const [, name, parameters] = location.hash.match(/^#\/(\w*)\??(.*)$/) || ['', '', '']
  const view = Object.hasOwn(VIEWS, name) ? name : ''
  const values = Object.fromEntries(new URLSearchParams(parameters))
  stop()
  if (view !== shown || view === 'lock') main.replaceChildren()
  document.title = `${values.name || TITLES[view]} · Holdfast`
  for (const link of document.querySelectorAll('nav a')) {
    const isCurrent = link.hash === `#/${view === 'lock' ? 'locks' : view}`
    if (isCurrent) link.setAttribute('aria-current', 'page')
    else link.removeAttribute('aria-current')
  }
  if (document.activeElement !== search) search.value = view === 'locks' ? values.prefix || values.contains || '' : ''
  main.className = view || 'overview'
  stop = VIEWS[view](main, values)
  // A screen reader begins with the new view, and the keyboard continues there.
  if (shown !== view && document.activeElement !== search) main.focus({ preventScroll: true })
  shown = view
}

// Search

let typing = 0
search.addEventListener('input', () => {
  clearTimeout(typing)
  typing = setTimeout(() => {
    const hash = `#/locks${search.value ? `?prefix=${encodeURIComponent(search.value)}` : ''}`
    if (shown === 'locks') location.replace(hash)
    else location.hash = hash
  }, 150)
})

search.form.addEventListener('submit', async event => {
  event.preventDefault()
  clearTimeout(typing)
  const prefix = search.value
  if (!prefix) return
  const found = await listLocks({ prefix, pageSize: 2 }).then(it => it.locks, () => [])
  if (found.length === 0) {
    // That view also explains an error.
    location.hash = `#/locks?contains=${encodeURIComponent(prefix)}`
  } else if (found.length === 1 || found[0].name === prefix) {
    // The store sorts by name, so a lock with exactly this name comes first.
    search.blur()
    location.hash = lockLink(found[0].name)
  } else if (location.hash !== `#/locks?prefix=${encodeURIComponent(prefix)}`) {
    location.hash = `#/locks?prefix=${encodeURIComponent(prefix)}`
  } else {
    document.querySelector('main .name')?.focus()
  }
})

addEventListener('keydown', event => {
  if (event.key === '/' && !/INPUT|TEXTAREA|SELECT/.test(document.activeElement?.nodeName) && !document.querySelector('dialog[open]')) {
    event.preventDefault()
    search.select()
  }
})

// Header

function showState() {
  const { level, title } = health()
  const state = document.getElementById('state')
  state.className = level
  update(state, { good: 'Healthy', warn: 'Needs attention', bad: 'Problem', unknown: 'Unknown' }[level])
  state.title = title
  update(document.getElementById('cluster'), cluster.members.find(it => it.status)?.status.cluster || '')
}

connection.addEventListener('status', ({ detail }) => {
  if (detail.before && !connection.lostSince) announce(`Connected again, after ${duration(Date.now() - detail.before)}.`)
  const banner = document.getElementById('connection')
  if (connection.needsToken) {
    banner.replaceChildren(tokenForm())
  } else if (connection.lostSince) {
    update(banner, h('p', { class: 'note bad' },
      `The node that serves this page has not answered since ${time(connection.lostSince)}. The page tries again every second and shows what it knew before.`))
  } else {
    banner.replaceChildren()
  }
  showState()
})

function tokenForm() {
  return h('form', {
    class: 'note warn access',
    onsubmit: event => {
      event.preventDefault()
      setAccessToken(event.target.elements.token.value.trim())
      forgetCaller()
      show()
    },
  }, field('Access token', { name: 'token', type: 'password', required: true, autocomplete: 'off' }, 'The tab keeps it until it is closed.'),
  h('button', null, 'Use token'))
}

cluster.addEventListener('change', showState)
addEventListener('hashchange', show)
document.querySelector('.skip').addEventListener('click', event => {
  event.preventDefault()
  main.focus()
})
follow()
show()
