// All locks by name or by prefix, the first hundred of a ranking, or the result of a search.

import { isLimited, listLocks, partialNote, scanner, scopeNote, topLocks } from './access.js'
import { inUse } from './cluster.js'
import { jobsWith } from './job-links.js'
import { duration, empty, errorNote, h, leaseBar, live, lockLink, lockName, number, ownerName, plural, repeat, staleNote, table, tableHead, update, visible } from './ui.js'

const PAGE_SIZE = 500
const OVERSCAN = 15
const KEPT_PAGES = 10
const MOST_FOUND = 500
const TREE_PAGES = 10
const RANKINGS = { '': 'By name', PREFIX: 'By prefix', WAITERS: 'Most waited for', HELD_LONGEST: 'Held longest', EXPIRIES: 'Expired most often' }
const COLUMNS = ['Lock', 'Holder', { text: 'Held for', class: 'number' }, 'Lease', { text: 'Waiting', class: 'number' }, { text: 'Token', class: 'number token' }]

const rowHeight = () => parseInt(getComputedStyle(document.body).getPropertyValue('--lock-row'))

export function locks(root, { prefix = '', by = '', contains = '' }) {
  if (contains) return search(root, contains)
  if (by === 'PREFIX') return tree(root, prefix)
  return by ? ranking(root, by) : allLocks(root, prefix)
}

const toolbar = (by, count) => [h('div', { class: 'toolbar' },
  h('h1', null, 'Locks'), h('span', { class: 'count' }, count),
  h('div', { class: 'choice', role: 'group', 'aria-label': 'Order' }, Object.entries(RANKINGS).map(([key, text]) =>
    h('a', { href: key ? `#/locks?by=${key}` : '#/locks', 'aria-current': key === by && 'true' }, text)))), scopeNote()]

function row(lock, index) {
  const holder = lock.holders[0]
  const others = lock.holderCount > 1 && h('small', null, ` and ${plural(lock.holderCount - 1, 'other')}`)
  return h('tr', { 'data-key': `lock ${lock.name}`, 'aria-rowindex': index + 2 },
    h('td', null, lockName(lock.name)),
    h('td', null, holder ? [ownerName(holder.owner, holder.ownerLabel, holder.origin), others] : h('span', { class: 'quiet' }, 'nobody')),
    h('td', { class: 'number' }, holder && duration(holder.heldMs)),
    h('td', null, holder && leaseBar(holder)),
    h('td', { class: 'number' }, lock.waiterCount > 0 ? h('b', null, number(lock.waiterCount)) : h('span', { class: 'quiet' }, '0')),
    h('td', { class: 'number token' }, holder?.token))
}

function ranking(root, by) {
  return live(root, 900, signal => topLocks(by, 100, { signal }), ({ locks: found, isPartial }) => [
    toolbar(by, ''),
    partialNote({ isPartial }),
    found.length === 0 && empty('No lock to show.', by === 'EXPIRIES' ? 'No lease has expired lately.' : 'Locks appear here as soon as clients use them.'),
    found.length > 0 && table('Locks', by === 'EXPIRIES' ? [...COLUMNS, { text: 'Expiries', class: 'number' }] : COLUMNS, found.map((it, i) => {
      const line = row(it.lock, i)
      if (by === 'EXPIRIES') line.append(h('td', { class: 'number' }, number(it.expiries)))
      return line
    })),
  ])
}

const noLock = () => (isLimited() ? 'No lock that you can see' : 'No lock')
const noneBegins = text => `${noLock()} begins with “${visible(text)}”.`
const historyLink = name => h('a', { href: lockLink(name) }, 'Show the history of this name')
const searchLink = text => h('a', { href: `#/locks?contains=${encodeURIComponent(text)}` }, 'Search holders and whole names')

/** The locks with a text anywhere in their name, or in the id or label of a holder. */
function search(root, text) {
  const has = value => value?.toLowerCase().includes(text.toLowerCase())
  const isMatch = hold => has(hold.owner?.id) || has(hold.ownerLabel) || has(hold.origin?.address) || has(hold.origin?.name)
  const scan = scanner(it => has(it.name) || it.holders.some(isMatch), MOST_FOUND)
  const jobs = jobsWith(text)
  return live(root, 2000, scan, ({ found, searched, isComplete }) => [
    toolbar(null, `${number(found.length)}${isComplete && found.length < MOST_FOUND ? '' : '+'}`),
    jobs(),
    !isComplete && h('p', { class: 'note' }, `${number(searched)} locks searched so far…`),
    isComplete && found.length < MOST_FOUND && !found.some(it => it.name.startsWith(text)) && h('p', { class: 'note' }, noneBegins(text),
      found.length ? ' These locks have the text in their name or holder. ' : ' No name or holder contains it. ', historyLink(text)),
    found.length > 0 && table('Locks', COLUMNS, found.map((it, i) => row({ ...it, holders: [...it.holders.filter(isMatch), ...it.holders] }, i))),
  ])
}

/** One level of the names, which `/` divides like folders. Skips the rest of a large folder, and shows its count with `+`. */
function tree(root, prefix) {
  const link = (to, text) => h('a', { class: 'name', href: `#/locks?by=PREFIX&prefix=${encodeURIComponent(to)}` }, h('bdi', null, visible(text)))
  const parts = prefix.match(/[^/]*\/|[^/]+/g) || []
  return live(root, 2000, async signal => {
    const entries = new Map()
    let page = { more: true }
    for (let i = 0, after = ''; i < TREE_PAGES && page.more && entries.size <= MOST_FOUND; i++) {
      page = await listLocks({ prefix, after, pageSize: PAGE_SIZE }, { signal })
      let last
      for (const lock of page.locks) {
        const end = lock.name.indexOf('/', prefix.length) + 1
        const name = end ? lock.name.slice(0, end) : lock.name
        last = entries.get(name) || { name, isFolder: end > 0, locks: 0, waiting: 0 }
        entries.set(name, Object.assign(last, { locks: last.locks + 1, waiting: last.waiting + lock.waiterCount }))
        after = lock.name
      }
      const beyond = `${last?.name}\uffff`
      if (page.more && last.isFolder && beyond > after && new Blob([beyond]).size <= 512) {
        last.isCut = true
        after = beyond
      }
    }
    return { ...page, entries: [...entries.values()] }
  }, ({ entries, more }) => [
    toolbar('PREFIX', ''),
    h('p', { class: 'path' }, link('', 'All locks'), parts.map((it, i) => [' › ', link(parts.slice(0, i + 1).join(''), it)])),
    entries.length === 0 && empty(prefix ? noneBegins(prefix) : `${noLock()} is in use.`),
    entries.length > 0 && h('div', { class: 'tree' }, table('Prefixes', ['Prefix or lock', { text: 'Locks', class: 'number' }, { text: 'Waiting', class: 'number' }],
      entries.map(it => h('tr', { 'data-key': it.name },
        h('td', null, it.isFolder ? link(it.name, it.name) : lockName(it.name)),
        [it.locks, it.waiting].map(count => h('td', { class: 'number' }, number(count), it.isCut && '+')))))),
    more && h('p', { class: 'note' }, 'There are more. ', h('a', { href: `#/locks?prefix=${encodeURIComponent(prefix)}` }, 'Show all by name')),
  ])
}

/**
 * Only the visible rows are in the page. Reads the list page by page,
 * because a page begins after the last name of the previous one. The list knows the length of
 * all pages so far, but keeps the locks only of those near the visible rows.
 */
function allLocks(root, prefix) {
  let pages = [{ after: '', locks: null, length: 0 }]
  let hasMore = true
  let header = {}
  let problem
  let isStale = false
  let isReading = false
  let drawnFrom = 0
  const jobs = prefix ? jobsWith(prefix) : () => false
  const stopping = new AbortController()
  const { signal } = stopping
  root.querySelector('.table')?.scrollTo(0, 0)

  const length = () => pages.reduce((sum, page) => sum + page.length, 0)
  const region = () => root.querySelector('.table')
  const firstVisible = () => Math.floor((region()?.scrollTop || 0) / rowHeight())
  const visibleRows = () => Math.ceil((region()?.clientHeight || innerHeight) / rowHeight())

  /** The numbers of the pages with rows from `first` to `last`. */
  function pagesWith(first, last) {
    const found = []
    for (let i = 0, start = 0; i < pages.length && start <= last; start += pages[i++].length) {
      if (start + pages[i].length >= first) found.push(i)
    }
    return found
  }

  async function readPage(i) {
    const answer = await listLocks({ prefix, after: pages[i].after, pageSize: PAGE_SIZE }, { signal })
    isStale = answer.isStale
    header = answer.header
    pages[i] = { after: pages[i].after, locks: answer.locks, length: answer.locks.length }
    if (!answer.more) {
      pages.length = i + 1
      hasMore = false
    } else if (pages[i + 1]) {
      pages[i + 1].after = answer.locks.at(-1).name
    } else {
      pages.push({ after: answer.locks.at(-1).name, locks: null, length: 0 })
      hasMore = true
    }
  }

  /** As in `live`, an error replaces the rows, and a missing answer does not. */
  function fail(e) {
    problem = e
    if (e.status !== 0 && !e.isSlow) [pages, hasMore] = [[{ after: '', locks: null, length: 0 }], true]
  }

  /** Reads what the visible rows lack, and the next pages when their end is near. */
  async function fill() {
    if (isReading || signal.aborted) return
    isReading = true
    try {
      for (;;) {
        const first = firstVisible()
        const near = pagesWith(first - OVERSCAN, first + visibleRows() + PAGE_SIZE)
        const missing = near.find(i => !pages[i].locks)
        if (missing === undefined) break
        await readPage(missing)
        pages.forEach((page, i) => { if (Math.abs(i - near[0]) > KEPT_PAGES) page.locks = null })
        render()
      }
      problem = undefined
    } catch (e) {
      fail(e)
    }
    isReading = false
  }

  function render() {
    if (signal.aborted) return
    const count = length()
    drawnFrom = firstVisible() - OVERSCAN
    const first = Math.max(0, drawnFrom)
    const last = Math.min(count, first + visibleRows() + 2 * OVERSCAN)
    const rows = []
    let start = 0
    for (const page of pages) {
      for (let i = Math.max(first, start); i < Math.min(last, start + page.length); i++) {
        rows.push(page.locks ? row(page.locks[i - start], i) : h('tr', null, h('td', { colspan: 6, class: 'quiet' }, '…')))
      }
      start += page.length
    }
    const total = prefix ? undefined : inUse('LOCKS')
    update(root,
      problem && problem.status !== 0 && errorNote(problem),
      isStale && staleNote(header),
      toolbar('', !problem && (total !== undefined || count || !hasMore) ? `${number(total ?? count)}${hasMore && total === undefined ? '+' : ''}` : ''),
      jobs(),
      prefix && count > 0 && h('p', { class: 'path' }, searchLink(prefix)),
      count === 0 && !hasMore && !problem && (prefix
        ? empty(noneBegins(prefix), [searchLink(prefix), ' · ', historyLink(prefix)])
        : empty(`${noLock()} is in use.`, 'Locks appear here as soon as a client acquires one, for example with: holdfast acquire my-lock --ttl 30s')),
      count > 0 && h('div', { class: 'table tall', role: 'region', 'aria-label': 'Locks', tabindex: '0', onscroll: scrolled },
        h('table', { 'aria-rowcount': hasMore ? -1 : count + 1 },
          tableHead(COLUMNS),
          h('tbody', null, spacer('before'), rows, spacer('after')))))
    setHeight('before', first)
    setHeight('after', count - last)
  }

  const spacer = key => h('tr', { 'data-key': key, 'aria-hidden': 'true', class: 'spacer' }, h('td', { colspan: 6 }))

  function setHeight(key, rows) {
    const cell = root.querySelector(`tr[data-key="${key}"] td`)
    if (cell) cell.style.height = `${rows * rowHeight()}px`
  }

  /** Draws other rows before the visible ones come to the end of those in the page. */
  function scrolled() {
    if (Math.abs(firstVisible() - OVERSCAN - drawnFrom) <= OVERSCAN / 2) return
    render()
    fill()
  }

  const stop = repeat(500, async () => {
    await fill()
    if (!isReading) {
      isReading = true
      try {
        for (const i of pagesWith(firstVisible(), firstVisible() + visibleRows())) if (pages[i]) await readPage(i)
        problem = undefined
      } catch (e) {
        fail(e)
      }
      isReading = false
    }
    render()
  })
  addEventListener('resize', render, { signal })
  return () => {
    stopping.abort()
    stop()
  }
}
