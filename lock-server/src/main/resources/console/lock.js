// One lock: who holds it, since when and until when, who waits for it, who held it before and why that ended.

import { callerName, identify, may } from './access.js'
import { get, getOrStale, post } from './api.js'
import { relatedJobs } from './job-links.js'
import {
  confirm, duration, field, h, leaseBar, live, number, originText, ownerName, ownerText, plural, problemText, sessionHex, sessionLink, table,
  time, visible,
} from './ui.js'
import { UNKNOWN_DEADLOCKS, chain, cycles, deadlockNote, lacksDeadlocks, ownerKey, waitLine } from './waits.js'

const MODES = { EXCLUSIVE: 'exclusive', SHARED: 'shared', SEMAPHORE: 'semaphore' }

const EVENTS = {
  ACQUIRED: 'acquired', RELEASED: 'released', EXPIRED: 'lease expired', REVOKED: 'revoked', REVOKING: 'told to release',
  HANDED_OFF: 'handed over', CONVERTED: 'changed mode', PERMITS_RELEASED: 'released some permits',
  VALUE_CHANGED: 'changed its value', QUEUED: 'joined the queue', LEFT_QUEUE: 'left the queue',
  SESSION_OPENED: 'session opened', SESSION_CLOSED: 'session closed', SESSION_EXPIRED: 'session expired',
}

const words = constant => constant.toLowerCase().replaceAll('_', ' ')

const noticeText = ({ by, reason }) => `${by ? ` by ${visible(by)}` : ''}: ${visible(reason)}`

/** What has happened, with the details that `holdfast history` prints. */
export const eventText = event => [
  (EVENTS[event.kind] || words(event.kind)) + (event.reason ? noticeText(event) : ''),
  event.ownerBefore && `from ${ownerText(event.ownerBefore, event.ownerBeforeLabel)}`,
  Number(event.token) > 0 && `token ${event.token}`,
  Number(event.tokenBefore) > 0 && `token before ${event.tokenBefore}`,
  event.mode === 'SHARED' && 'shared',
  event.permits > 0 && plural(event.permits, 'permit'),
  event.kind === 'PERMITS_RELEASED' && `${number(event.permitsLeft)} left`,
  event.kind === 'LEFT_QUEUE' && words(event.left),
  event.value && `value “${visible(event.value)}”`,
].filter(Boolean).join(', ')

export function lock(root, { name = '' }) {
  const jobs = name ? relatedJobs('Jobs with this lock', { lock: name }) : () => false
  return live(root, 500, async signal => {
    await identify()
    const [now, history, waits] = await Promise.all([
      getOrStale('/v1/lock', { name, maxWaiters: 200 }, { signal }),
      get('/v1/lock/history', { name, maxEvents: 500 }, { signal }).catch(problem => ({ problem })),
      may('READ') && get('/v1/waits', { name }, { signal }).catch(() => ({})),
    ])
    return { ...now, history, edges: waits.edges || [], probable: waits.probableDeadlock || [], isDeadlockUnknown: lacksDeadlocks(waits) }
  }, data => page(name, data, jobs()))
}

function page(name, { lock: now, history, edges, probable, isDeadlockUnknown, isStale }, jobs) {
  const holders = now?.holders || []
  const waiters = now?.waiters || []
  const past = holds(history.events || [])
  const ahead = chain(edges, holders.map(it => it.owner))
  const cycle = cycles(edges).filter(it => it.name === name || ahead.includes(it))
  return [
    h('h1', { class: name.length > 80 ? 'lock-name long' : 'lock-name' }, h('bdi', null, visible(name))),
    h('p', { class: 'summary' }, summary(now, holders, past, isStale)),
    jobs,
    deadlockNote(cycle, probable.some(it => it.name === name) ? probable : []),
    isDeadlockUnknown && cycle.length === 0 && h('p', { class: 'quiet' }, UNKNOWN_DEADLOCKS),
    holders.length > 0 && [h('h2', null, holders.length > 1 ? `Holders (${number(now.holderCount)})` : 'Holder'), holderTable(name, holders, past)],
    holders.length > 0 && cycle.length === 0 && ahead.length > 0 && [
      h('h2', null, 'What the holder waits for'), h('ul', { class: 'waits' }, ahead.slice(0, 20).map(waitLine))],
    h('h2', null, now?.waiterCount ? `Queue (${number(now.waiterCount)})` : 'Queue'),
    waiters.length > 0 ? queueTable(waiters) : h('p', { class: 'quiet' }, 'No client waits for this lock.'),
    holders.length > 0 && h('p', { class: 'more' },
      h('a', { href: `#/clients?lock=${encodeURIComponent(name)}` }, 'Show where these clients are connected now')),
    h('h2', null, 'Earlier holders'),
    earlier(history, past),
  ]
}

/** The time of the grant, if its event is stored. `heldMs` cannot tell it, because lease time stands still while the cluster does. */
const grantedAt = (hold, past) => past.find(it => it.token === hold.token)?.from

function summary(now, holders, past, isStale) {
  const since = hold => {
    const from = grantedAt(hold, past)
    return from ? `since ${time(from)} (${duration(Math.max(Date.now() - from, hold.heldMs))})` : `for at least ${duration(hold.heldMs)}`
  }
  if (holders.length === 1) {
    const [hold] = holders
    const end = hold.notice
      ? ` It ends in ${duration(hold.notice.remainingMs)}, revoked${noticeText(hold.notice)}`
      : Number(hold.remainingMs) < 9e12 && ` The lease ends at ${time(Date.now() + Number(hold.remainingMs))} unless the holder renews it.`
    return ['Held by ', h('b', null, h('bdi', null, ownerText(hold.owner, hold.ownerLabel, hold.origin))), ` ${since(hold)}.`, end,
      hold.fromBackup && ' The hold is from a backup: it blocks other clients, but its token is not current.']
  }
  if (holders.length > 1) {
    const share = now.capacity ? `${number(now.permitsOut)} of ${number(now.capacity)} permits are taken by` : 'Shared by'
    return `${share} ${plural(now.holderCount, 'client')}, the first ${since(holders[0])}.`
  }
  if (Number(now?.delayRemainingMs) > 0) {
    return `Nobody holds it. It is reserved for ${duration(now.delayRemainingMs)}, because its last holder expired and had set a lock-delay.`
  }
  if (isStale) return 'This node knows no holder. Without a leader, that is not certain.'
  const last = past.find(it => it.until)
  return ['Free.', last && [' ', h('b', null, h('bdi', null, ownerText(last.owner, last.label, last.origin))), ` held it until ${time(last.until)}: ${last.how}.`]]
}

const client = (owner, label, origin) => h('td', { class: 'client' },
  ownerName(owner, label),
  // Other users get a pseudonym in place of the id.
  owner?.sessionId && h('small', null, 'session ', may('ADMIN') ? sessionLink(owner.sessionId) : sessionHex(owner.sessionId)),
  origin && h('small', null, h('bdi', null, originText(origin, label))))

function holderTable(name, holders, past) {
  const canRevoke = may('REVOKE', name)
  const hasValue = holders.some(it => it.terms.value)
  return table('Holders', ['Client', 'Mode', 'Since', 'Lease', { text: 'Token', class: 'number' }, { text: 'Log index', class: 'number' }, ...(hasValue ? ['Value'] : []), ...(canRevoke ? [''] : [])],
    holders.map(hold => h('tr', { 'data-key': hold.token },
      client(hold.owner, hold.ownerLabel, hold.origin),
      h('td', null, hold.terms.permits ? plural(hold.terms.permits, 'permit') : MODES[hold.terms.mode]),
      h('td', null, grantedAt(hold, past) ? time(grantedAt(hold, past)) : 'unknown'),
      h('td', { class: 'end' }, leaseBar(hold),
        hold.notice && h('small', null, `ends in ${duration(hold.notice.remainingMs)}, revoked${noticeText(hold.notice)}`),
        hold.fromBackup && h('small', null, ' from a backup')),
      h('td', { class: 'number' }, hold.token),
      h('td', { class: 'number' }, hold.logIndex),
      hasValue && h('td', null, h('bdi', null, visible(hold.terms.value))),
      canRevoke && h('td', { class: 'action' }, h('button', { onclick: () => revoke(name, hold) }, 'Revoke…')))))
}

const USUAL_GRACE_SECONDS = 30
const LONGEST_GRACE_SECONDS = 86_400

/**
 * The preset grace period, and what the operator must know to change it. A holder can renew just before the revocation, so
 * it relies on the lock for its whole TTL. A ZooKeeper client gives up its session only after 4/3 of the timeout.
 */
function graceOf(hold) {
  const relies = Math.ceil(hold.ttlMs / 1000 * (hold.ownerLabel === 'ZooKeeper client' ? 1.5 : 1))
  if (relies > LONGEST_GRACE_SECONDS) {
    return { seconds: '', hint: 'The lease is longer than any grace period, so the holder may not learn of the revocation in time.' }
  }
  return {
    seconds: Math.max(relies, USUAL_GRACE_SECONDS),
    hint: `Time for the holder to stop and release the lock itself. With less than ${duration(relies * 1000)}, it may not learn of the revocation in time.`,
  }
}

/** Says what else ends with the session or lease of a holder. */
async function sessionText(name, hold) {
  const start = ' This client learns of a revocation by the end of its session or lease'
  try {
    const { keys = [], keyCount = 0 } = await get('/v1/lock/session-keys', { name, token: hold.token })
    const shown = keys.slice(0, 10)
    return `${start}, so these nodes or keys end: ${shown.map(visible).join(', ')}${keyCount > shown.length ? ` and ${number(keyCount - shown.length)} more` : ''}.`
  } catch (problem) {
    return `${start}, so all its nodes or keys end. They are not known: ${problemText(problem)}`
  }
}

/**
 * Throws if a text is blank, or too long in UTF-8. An input field cannot check that: it counts characters instead of
 * bytes, and accepts a text that has only spaces.
 */
function checkText(what, text, mostBytes) {
  const bytes = new TextEncoder().encode(text.trim()).length
  if (bytes === 0) throw new Error(`${what} has only spaces`)
  if (bytes > mostBytes) throw new Error(`${what} has ${number(bytes)} bytes in UTF-8, and the limit is ${mostBytes}. Shorten it`)
}

async function revoke(name, hold) {
  const who = ownerText(hold.owner, hold.ownerLabel, hold.origin)
  const { seconds, hint } = graceOf(hold)
  const hasSession = ['etcd client', 'ZooKeeper client'].includes(hold.ownerLabel)
  const page = location.hash
  const keys = hasSession ? await sessionText(name, hold) : ''
  if (location.hash !== page) return
  confirm({
    title: `Revoke the lock from ${who}?`,
    risk: `Another client can get ${visible(name)} after the grace period, while ${who} may still be working. Only a storage that checks fencing tokens refuses its late writes.`
      + keys,
    fields: [
      field('Reason', { name: 'reason', required: true, maxlength: 512, autocomplete: 'off' }, 'The holder and the history show it.'),
      field('Your name', { name: 'by', maxlength: 256, placeholder: callerName(), autocomplete: 'username' }),
      field('Grace period in seconds', { name: 'grace', type: 'number', min: 0, max: LONGEST_GRACE_SECONDS, value: seconds, required: true }, hint),
    ],
    button: 'Revoke the lock',
    run: async ({ reason, by, grace }) => {
      checkText('The reason', reason, 512)
      if (by) checkText('Your name', by, 256)
      const path = hasSession ? '/v1/lock/revoke-with-session' : '/v1/lock/revoke'
      const answer = await post(path, { name, ifToken: hold.token, graceMs: String(grace * 1000), reason: reason.trim(), by: by.trim() || callerName() })
        .catch(problem => problem.answer?.notHeld ? problem.answer : Promise.reject(problem))
      if (answer.notHeld) return `${who} did not hold the lock any more. Nothing was changed.`
      return answer.revoked ? `The lock was taken from ${who}.` : `${who} must release the lock within ${duration(answer.revoking.notice.remainingMs)}.`
    },
  })
}

const queueTable = waiters => table('Queue', [{ text: 'Place', class: 'number place' }, 'Client', 'Mode', 'Has waited', 'Gives up'],
  waiters.map((it, i) => h('tr', { 'data-key': `${ownerKey(it.owner)} ${it.logIndex}` },
    h('td', { class: 'number place' }, number(i + 1)),
    client(it.owner, it.ownerLabel, it.origin),
    h('td', null, it.terms.permits ? plural(it.terms.permits, 'permit') : MODES[it.terms.mode]),
    h('td', null, duration(it.waitedMs)),
    h('td', null, Number(it.waitRemainingMs) < 0 ? 'never' : `in ${duration(it.waitRemainingMs)}`))))

/** Finds the holds in the events of a lock, the latest one first. The end of a hold names its token. */
function holds(events) {
  const open = new Map()
  const all = []
  const end = (token, event, how, kind) => {
    const hold = open.get(token) || { owner: event.ownerBefore || event.owner, label: event.ownerBeforeLabel || event.ownerLabel, token }
    if (!open.delete(token)) all.push(hold)
    Object.assign(hold, { until: Number(event.wallTimeMs), how, kind })
  }
  for (const event of events) {
    const { kind, token } = event
    const who = ownerText(event.owner, event.ownerLabel)
    const notice = open.get(token)?.notice
    const after = notice ? `, after a revocation${noticeText(notice)}` : ''
    // The cluster records both in the same way.
    const released = event.owner?.sessionId ? 'released, or its session was closed' : 'released'
    if (kind === 'RELEASED') end(token, event, released + after, notice ? 'revoked' : 'released')
    if (kind === 'EXPIRED') end(token, event, `its lease expired, because it was not renewed${after}`, 'expired')
    if (kind === 'REVOKED') end(token, event, `revoked${notice ? noticeText(notice) : ''}`, 'revoked')
    if (kind === 'HANDED_OFF') end(event.tokenBefore, event, `handed over to ${who}`, 'released')
    if (kind === 'CONVERTED') end(event.tokenBefore, event, 'continued in another mode', 'released')
    if (kind === 'REVOKING' && open.has(token)) open.get(token).notice = event
    if (kind === 'ACQUIRED' || kind === 'HANDED_OFF' || kind === 'CONVERTED') {
      const hold = { owner: event.owner, label: event.ownerLabel, origin: event.origin, token, from: Number(event.wallTimeMs) }
      open.set(token, hold)
      all.push(hold)
    }
  }
  return all.reverse()
}

function earlier(history, past) {
  if (history.problem) return h('p', { class: 'quiet' }, `Not known. ${problemText(history.problem)}`)
  const ended = past.filter(it => it.until !== undefined)
  return [
    ended.length > 0
      ? [timeline(past), table('Earlier holders', ['Client', 'From', 'Until', 'Held for', 'How it ended', { text: 'Token', class: 'number' }],
        ended.slice(0, 100).map(it => h('tr', { 'data-key': it.token },
          client(it.owner, it.label, it.origin),
          h('td', null, it.from ? time(it.from) : 'unknown'),
          h('td', null, it.until ? time(it.until) : 'unknown'),
          h('td', null, it.from && it.until ? duration(it.until - it.from) : ''),
          h('td', { class: `end ${it.kind}` }, it.how),
          h('td', { class: 'number' }, it.token))))]
      : h('p', { class: 'quiet' }, `No earlier holder is known. The cluster remembers events from log index ${number(history.firstIndex)} on.`),
    history.events.length > 0 && h('details', null, h('summary', null, `All events (${number(history.events.length)})`),
      table('Events', ['Time', 'Client', 'Event', { text: 'Log index', class: 'number' }], history.events.toReversed().map(it =>
        h('tr', { 'data-key': `${it.logIndex} ${it.kind} ${it.token} ${ownerKey(it.owner || {})}` },
          h('td', null, Number(it.wallTimeMs) ? time(it.wallTimeMs) : ''),
          h('td', null, ownerName(it.owner, it.ownerLabel)),
          h('td', { class: 'end' }, eventText(it)),
          h('td', { class: 'number' }, it.logIndex))))),
  ]
}

/** Draws the latest holds as bars on a line of time that ends now. */
function timeline(past) {
  const shown = past.filter(it => it.from).slice(0, 50)
  if (!shown.length) return null
  const start = Math.min(...shown.map(it => it.from))
  const span = Math.max(1, Date.now() - start)
  const percent = ms => `${((100 * Math.max(0, ms)) / span).toFixed(2)}%`
  return h('figure', { class: 'timeline' },
    h('svg', { role: 'img', 'aria-label': `Holders since ${time(start)}; the table below lists them` }, shown.map(it =>
      h('rect', { x: percent(it.from - start), width: percent((it.until || Date.now()) - it.from), height: '100%', class: it.kind || 'now' }))),
    h('figcaption', null, h('span', null, time(start)), h('span', null, 'now')))
}
