// Clients: the open connections at all ports of all nodes.

import { get } from './api.js'
import { duration, empty, h, live, lockName, number, plural, table, visible } from './ui.js'

const STEP = 100
const MOST = 1000
const PROTOCOLS = { '': 'All', grpc: 'gRPC', http: 'HTTP', redis: 'Redis', etcd: 'etcd', zookeeper: 'ZooKeeper' }
const ORDERS = { '': 'Busiest', LOCKS: 'Most locks' }
const count = text => ({ text, class: 'number' })
const COLUMNS = ['Address', 'Protocol', count('Holds'), count('Waits'), count('Requests/s'), 'Name', 'Principal', 'Node', 'Age']

export function clients(root, { protocol, principal, contains, lock, by }) {
  const filter = { protocol, principal, contains, lock, by }
  const link = change => `#/clients?${new URLSearchParams(Object.entries({ ...filter, ...change }).filter(([, value]) => value))}`
  const choice = (name, texts) => h('div', { class: 'choice' }, Object.entries(texts).map(([value, text]) =>
    h('a', { href: link({ [name]: value }), 'aria-current': (filter[name] || '') === value && 'true' }, text)))
  const search = event => {
    event.preventDefault()
    location.hash = link({ contains: event.target.elements.contains.value })
  }
  let size = STEP
  return live(root, 2000, signal => get('/v1/clients', { ...filter, size }, { signal }), ({ connections, totals, gaps }) => {
    const all = totals.reduce((sum, it) => sum + it.connections, 0)
    return [
      h('div', { class: 'toolbar' }, h('h1', null, 'Clients'), h('span', { class: 'count' }, plural(all, 'connection')),
        h('form', { onsubmit: search }, h('input', {
          type: 'search', name: 'contains', value: contains, maxlength: 128, 'aria-label': 'Address or name', placeholder: 'Address or name',
        })),
        choice('protocol', PROTOCOLS), choice('by', ORDERS)),
      (lock || principal) && h('p', { class: 'note' }, 'Only clients', principal && ` of the principal ${visible(principal)}`,
        lock && [' that hold or wait for ', lockName(lock)], '. ', h('a', { href: link({ lock: '', principal: '' }) }, 'Show all')) || null,
      gaps.map(it => h('p', { class: 'note warn' }, `The list is partial: node ${it.node} ${it.reason}.`)),
      all === 0 && empty('No connection matches.'),
      all > 0 && h('p', { class: 'path quiet' }, totals.map(it =>
        `${PROTOCOLS[it.protocol] || it.protocol}: ${number(it.connections)} with ${plural(it.requestsPerSecond, 'request')}/s`).join(' · ')),
      all > 0 && table('Clients', COLUMNS, connections.map(({ origin, ...it }) => h('tr', { 'data-key': `${it.node} ${it.id}` },
        h('td', { class: 'code' }, origin.address),
        h('td', null, PROTOCOLS[origin.protocol] || origin.protocol),
        [it.holds, it.waits, it.requestsPerSecond].map(value => h('td', { class: 'number' }, number(value))),
        h('td', null, h('span', { class: 'owner', title: origin.name }, visible(origin.name))),
        h('td', null, origin.principal && h('a', { href: link({ principal: origin.principal }) }, visible(origin.principal))),
        h('td', null, it.node),
        h('td', null, duration(it.ageMs))))),
      all > connections.length && (size < MOST
        ? h('div', null, h('button', { class: 'more', onclick: () => { size += STEP } }, `Show ${STEP} more`))
        : h('p', { class: 'more quiet' }, `These are the first ${number(MOST)}. Use a filter, or holdfast clients --all.`)),
    ]
  })
}
