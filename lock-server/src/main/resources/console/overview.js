// The start page: is the cluster healthy, what is wrong, what to do, and which locks matter now.

import { isLimited, partialNote, scopeNote, topLocks } from './access.js'
import { cluster, health, inUse, waiting } from './cluster.js'
import { duration, empty, h, lockName, number, ownerText, plural, problemText, repeat, time, update } from './ui.js'
import { jobsNote } from './job-links.js'
import { nodeTable } from './nodes.js'
import { deadlockNote } from './waits.js'

const LISTS = [
  { by: 'WAITERS', title: 'Most waited for', none: 'No client waits for a lock.', fact: it => plural(it.lock.waiterCount, 'client') },
  { by: 'HELD_LONGEST', title: 'Held longest', none: 'No lock is held.', fact: it => duration(it.lock.holders[0]?.heldMs || 0) },
  { by: 'EXPIRIES', title: 'Expired most often', none: 'No lease has expired lately.', fact: it => plural(it.expiries, 'time') },
]

export function overview(root) {
  const rankings = {}
  const render = () => update(root, sentence(), jobsNote('Jobs that need attention', cluster.badJobs),
    scopeNote('Counts and deadlocks need the permission read for all locks.'), deadlockNote(cluster.waits || [], cluster.probableDeadlock),
    !isLimited() && figures(), lists(rankings), h('h2', null, 'Nodes'), nodeTable())
  cluster.addEventListener('change', render)
  const stop = repeat(900, async signal => {
    await Promise.all(LISTS.map(async ({ by }) => {
      rankings[by] = await topLocks(by, 8, { signal }).catch(problem => (problem.status === 0 ? rankings[by] : { problem }))
    }))
    if (!signal.aborted) render()
  })
  return () => {
    stop()
    cluster.removeEventListener('change', render)
  }
}

function sentence() {
  const { level, title, advice, more } = health()
  return h('section', { class: `health ${level}`, 'aria-live': 'polite' },
    h('h1', null, title), advice && h('p', null, advice), more.length > 0 && h('ul', null, more.map(it => h('li', null, it))))
}

function figures() {
  const { samples } = cluster
  const whole = value => number(Math.round(value))
  const rate = value => (value < 10 ? value.toFixed(1) : whole(value))
  const figure = (label, field, format, now = samples.at(-1)?.[field]) => h('div', { class: 'figure' },
    h('dt', null, label), h('dd', null, now === undefined ? '–' : format(now), chart(label, samples.map(it => it[field]))))
  return h('dl', { class: 'figures' },
    figure('Locks', 'locks', whole, inUse('LOCKS')),
    figure('Sessions', 'sessions', whole, inUse('SESSIONS')),
    figure('Waiting clients', 'waiting', whole, waiting()),
    figure('Grants per second', 'grantRate', rate),
    figure('Expiries per second', 'expiryRate', rate),
    figure('Commit time, mean', 'commitMs', ms => (ms < 10 ? `${ms.toFixed(1)} ms` : duration(ms))))
}

/** A line of the last two minutes. */
function chart(label, values) {
  const known = values.filter(it => it !== undefined)
  const highest = Math.max(...known, 0)
  const points = values
    .map((value, i) => value !== undefined && `${(i + 60 - values.length) * 2},${(23 - (highest && value / highest) * 22).toFixed(1)}`)
    .filter(Boolean)
  return h('svg', { viewBox: '0 0 120 24', preserveAspectRatio: 'none', role: 'img', 'aria-label': `${label} in the last two minutes, at most ${number(highest.toFixed(1))}` },
    h('line', { x2: 120, y1: 23.5, y2: 23.5 }), h('polyline', { points: points.join(' ') }))
}

const holder = ({ holders: [first] }) => (first ? ownerText(first.owner, first.ownerLabel, first.origin) : 'nobody')

function lists(rankings) {
  return h('div', { class: 'columns' }, LISTS.map(({ by, title, none, fact }) => {
    // The node ranks the locks every two seconds, and some queues have ended since.
    const locks = rankings[by]?.locks?.filter(it => by !== 'WAITERS' || it.lock.waiterCount > 0)
    const since = rankings[by]?.firstWallTimeMs
    return h('section', null,
      h('h2', null, h('a', { href: `#/locks?by=${by}` }, title), Number(since) > 0 && h('small', null, ` since ${time(since)}`)),
      !rankings[by] && h('p', { class: 'loading' }, 'Loading…'),
      rankings[by]?.problem && empty(`Not known. ${problemText(rankings[by].problem)}`),
      rankings[by]?.isStale && h('p', { class: 'quiet' }, 'There is no leader, so this can be out of date.'),
      partialNote(rankings[by]),
      locks?.length === 0 && !rankings[by].isPartial && empty(isLimited() ? 'None of your locks.' : none),
      h('ol', { class: 'ranking' }, (locks || []).map(it => h('li', { 'data-key': it.lock.name },
        lockName(it.lock.name),
        h('span', { class: 'who' }, by !== 'EXPIRIES' && holder(it.lock)),
        h('span', { class: 'fact' }, fact(it))))))
  }))
}
