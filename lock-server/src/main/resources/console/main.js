// Starts the console: header, navigation, search, and one view at a time.

import { listLocks, may } from './access.js'
import { account, consoleLink, signedOutNote, tokenForm } from './account.js'
import { connection, get } from './api.js'
import { clients } from './clients.js'
import { cluster, consoleOf, follow, health } from './cluster.js'
import { elections } from './elections.js'
import { events } from './events.js'
import { jobLink } from './job-links.js'
import { jobs } from './jobs.js'
import { lock } from './lock.js'
import { locks } from './locks.js'
import { nodes } from './nodes.js'
import { overview } from './overview.js'
import { changeEntry } from './position.js'
import { principals } from './principals.js'
import { session, sessions } from './sessions.js'
import { announce, duration, h, lockLink, time, update } from './ui.js'

const VIEWS = { '': overview, locks, lock, jobs, sessions, session, clients, elections, events, nodes, principals }
const TITLES = { '': 'Overview', locks: 'Locks', lock: 'Lock', jobs: 'Jobs', sessions: 'Sessions', session: 'Session', clients: 'Clients', elections: 'Elections', events: 'Events', nodes: 'Nodes', principals: 'Principals' }
/** The list to which the view of a single thing belongs. */
const LISTS = { lock: 'locks', session: 'sessions' }
const main = document.getElementById('main')
const search = document.getElementById('search').elements.lock
let stop = () => {}
let shown = ''

function show() {
  const [, name, parameters] = location.hash.match(/^#\/(\w*)\??(.*)$/) || ['', '', '']
  const view = Object.hasOwn(VIEWS, name) ? name : ''
  const values = Object.fromEntries(new URLSearchParams(parameters))
  changeEntry()
  stop()
  document.querySelector('dialog')?.close()
  if (view !== shown || LISTS[view]) main.replaceChildren()
  document.title = `${values.name || TITLES[view]} · Holdfast`
  for (const link of document.querySelectorAll('nav a')) {
    const isCurrent = link.hash === `#/${LISTS[view] ?? view}`
    if (isCurrent) link.setAttribute('aria-current', 'page')
    else link.removeAttribute('aria-current')
  }
  if (document.activeElement !== search) search.value = view === 'locks' ? values.prefix || values.contains || '' : ''
  main.className = view || 'overview'
  stop = VIEWS[view](main, values)
  // A screen reader begins with the new view, and the keyboard continues there.
  if ((shown !== view || view === 'jobs') && document.activeElement !== search) main.focus({ preventScroll: true })
  shown = view
}

// Search

let typing = 0
search.addEventListener('input', () => {
  clearTimeout(typing)
  typing = setTimeout(() => {
    const prefix = search.value.trim()
    const hash = `#/locks${prefix ? `?prefix=${encodeURIComponent(prefix)}` : ''}`
    if (shown === 'locks') location.replace(hash)
    else location.hash = hash
  }, 150)
})

search.form.addEventListener('submit', async event => {
  event.preventDefault()
  clearTimeout(typing)
  const prefix = search.value.trim()
  if (!prefix) return
  const found = await listLocks({ prefix, pageSize: 2 }).then(it => it.locks, () => [])
  if (found.length === 1 && found[0].name === prefix) {
    search.blur()
    location.hash = lockLink(prefix)
  } else if (found.length === 0 && may('READ', prefix) && await get('/v1/job', { name: prefix }).then(it => it.job, () => false)) {
    search.blur()
    location.hash = jobLink(prefix)
  } else if (found.length < 2) {
    // Other names can contain the text. That view also explains an error.
    location.hash = `#/locks?contains=${encodeURIComponent(prefix)}`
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
  update(document.getElementById('account'), account(toggleTokenForm))
}

function otherConsoles() {
  const links = cluster.members.map(it => it.member.nodeId).filter(id => id !== cluster.own && consoleOf(id))
    .map((id, i) => [i > 0 && ' or ', consoleLink(id, id)])
  return links.length > 0 && [' Open the console of ', links, '.']
}

/** Whether the user has asked for the form, although the node accepts the certificate or needs no credentials. */
let wantsToken = false

function toggleTokenForm() {
  wantsToken = !wantsToken
  showBanner()
  document.querySelector('#connection input')?.focus()
}

function signedIn() {
  wantsToken = false
  showBanner()
  show()
}

function showBanner() {
  const banner = document.getElementById('connection')
  if (connection.needsToken || wantsToken) {
    if (!banner.querySelector('form')) banner.replaceChildren(...[signedOutNote(), tokenForm(signedIn)].filter(Boolean))
  } else if (connection.lostSince) {
    update(banner, h('p', { class: 'note bad' },
      `The node that serves this page has not answered since ${time(connection.lostSince)}. The page tries again every second and shows what it knew before.`,
      otherConsoles()))
  } else {
    update(banner, signedOutNote())
  }
}

connection.addEventListener('status', ({ detail }) => {
  if (detail.before && !connection.lostSince) announce(`Connected again, after ${duration(Date.now() - detail.before)}.`)
  showBanner()
  showState()
})

cluster.addEventListener('change', showState)
addEventListener('hashchange', show)
document.querySelector('.skip').addEventListener('click', event => {
  event.preventDefault()
  main.focus()
})
follow()
showBanner()
show()
