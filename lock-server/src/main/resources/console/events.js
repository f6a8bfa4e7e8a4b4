// Recent events of all locks and sessions, and new ones as they happen, with a filter and a pause.

import { identify, may, prefixes } from './access.js'
import { get, events as stream } from './api.js'
import { eventText } from './lock.js'
import { empty, h, lockName, number, ownerName, problemText, table, time, update, visible } from './ui.js'

const SHOWN = 300

/** The view begins this many log entries back. Most entries have no event, so it goes further back until it has enough. */
const FIRST_SPAN = 300
const ENOUGH = 50

export function events(root, { prefix = '', contains = '' }) {
  let shown = []
  let count = 0
  let paused
  let problem = ''
  let isLoaded = false
  let following = new AbortController()

  async function follow() {
    const { signal } = following
    let lastId = ''
    let span = FIRST_SPAN
    let oldest = 1
    isLoaded = false
    while (!signal.aborted) {
      let isTooFew = false
      try {
        await identify()
        // A watch has one prefix.
        if (!may('WATCH', prefix)) prefix = prefixes('WATCH').find(it => it.startsWith(prefix)) ?? prefix
        const now = Number((await get('/v1/node', {}, { signal })).appliedIndex)
        const fromIndex = Math.max(oldest, now - span)
        const attempt = new AbortController()
        for await (const blocks of stream({ prefix, fromIndex, progressMs: 300 }, lastId, AbortSignal.any([signal, attempt.signal]))) {
          problem = ''
          for (const { id, event, data } of blocks) {
            if (event === 'error') throw Object.assign(new Error(JSON.parse(data).detail), JSON.parse(data))
            if (!id) continue
            if (!lastId) [shown, count] = [[], 0]
            lastId = id
            if (event === 'progress') continue
            const next = { id, ...JSON.parse(data) }
            if (!next.name.toLowerCase().includes(contains.toLowerCase())) continue
            count++
            shown.unshift(next)
          }
          shown.length = Math.min(shown.length, SHOWN)
          if (!isLoaded && parseInt(lastId) >= now) {
            isTooFew = count < ENOUGH && fromIndex > oldest
            isLoaded = !isTooFew
          }
          if (isTooFew) break
        }
        attempt.abort()
      } catch (e) {
        if (signal.aborted) return
        if (e.reason === 'TOO_OLD') {
          // On a busy cluster, the oldest event is gone before the next request arrives.
          oldest = Number(e.metadata.first_index) + (oldest > 1 ? FIRST_SPAN : 0)
          lastId = ''
          continue
        }
        if (e.status === 401 || e.status === 403) [shown, count, paused, lastId] = [[], 0, undefined, '']
        problem = `${problemText(e)} The page tries again.`
      }
      if (isTooFew) [span, lastId] = [span * 20, '']
      else await new Promise(resolve => setTimeout(resolve, 1000))
    }
  }

  function pause() {
    paused = paused ? undefined : { shown, count }
    // The stream changes its array in place.
    shown = [...shown]
    draw()
  }

  function filter(event) {
    event.preventDefault()
    contains = event.target.elements.contains.value.trim()
    prefix = prefixes('WATCH').find(it => contains.startsWith(it)) ?? ''
    history.replaceState(history.state, '', `#/events?${new URLSearchParams({ prefix, contains })}`)
    following.abort()
    following = new AbortController()
    shown = []
    count = 0
    paused = undefined
    follow()
    draw()
  }

  function draw() {
    const view = paused?.shown || shown
    update(root,
      h('div', { class: 'toolbar' }, h('h1', null, 'Events'),
        h('span', { class: 'count' }, paused ? `${number(count - paused.count)} new since the pause` : count > 0 && number(count)),
        h('form', { class: 'choice', onsubmit: filter },
          h('input', { name: 'contains', value: contains || prefix, 'aria-label': 'Only locks whose names contain this text', placeholder: 'A part of the name', autocomplete: 'off' }),
          h('button', null, 'Filter'),
          h('button', { type: 'button', 'aria-pressed': String(Boolean(paused)), onclick: pause }, paused ? 'Continue' : 'Pause'))),
      problem && h('p', { class: 'note warn' }, problem),
      !may('WATCH') && prefixes('WATCH').length > 0 && h('p', { class: 'note' }, 'You can watch locks that begin with ', prefixes('WATCH').map((it, i) =>
        [i > 0 && ' or ', h('a', { href: `#/events?prefix=${encodeURIComponent(it)}` }, h('bdi', null, visible(it)))]), '.'),
      view.length === 0 && !problem && (isLoaded
        ? empty(prefix || contains ? 'No stored event matches.' : 'No event is stored.', 'Each change of a lock appears here as it happens.')
        : h('p', { class: 'loading' }, 'Loading…')),
      view.length > 0 && table('Events', ['Time', 'Lock', 'Event', 'Client', { text: 'Log index', class: 'number' }], view.map(it =>
        h('tr', { 'data-key': it.id },
          h('td', null, Number(it.wallTimeMs) ? time(it.wallTimeMs) : ''),
          h('td', null, it.name ? lockName(it.name) : h('span', { class: 'quiet' }, 'session')),
          h('td', { class: `end ${it.kind.toLowerCase()}` }, eventText(it)),
          h('td', null, ownerName(it.owner, it.ownerLabel)),
          h('td', { class: 'number' }, it.logIndex)))))
  }

  follow()
  draw()
  const timer = setInterval(draw, 250)
  return () => {
    clearInterval(timer)
    following.abort()
  }
}
