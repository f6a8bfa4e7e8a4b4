// Elements, formats and dialogs that the views share. Texts of users only ever become text nodes.

const SVG = 'http://www.w3.org/2000/svg'
const SVG_TAGS = new Set(['svg', 'polyline', 'rect', 'line', 'circle', 'path', 'title'])

/** Creates an element. Names that begin with `on` are event handlers; other values are attributes, `true` is an empty one. */
export function h(tag, attributes, ...children) {
  const element = SVG_TAGS.has(tag) ? document.createElementNS(SVG, tag) : document.createElement(tag)
  element.handlers = {}
  for (const [name, value] of Object.entries(attributes || {})) {
    if (value === undefined || value === null || value === false) continue
    if (name.startsWith('on')) element[name] = element.handlers[name] = value
    else element.setAttribute(name, value === true ? '' : value)
  }
  element.append(...children.flat(Infinity).filter(child => child !== null && child !== undefined && child !== false))
  return element
}

/**
 * Makes the children of an element equal to new ones and keeps the present elements where it can, so that focus, selection
 * and scroll position stay. Children with a `data-key` keep their element when they move.
 */
export function update(element, ...children) {
  const focused = document.activeElement
  patchChildren(element, h('div', null, ...children))
  if (focused !== document.activeElement && element.contains(focused)) focused.focus({ preventScroll: true })
}

function patchChildren(element, wanted) {
  const keyed = new Map([...element.children].filter(it => it.dataset.key).map(it => [it.dataset.key, it]))
  const keys = new Set([...wanted.children].map(it => it.dataset.key).filter(Boolean))
  for (const [key, old] of keyed) if (!keys.has(key)) old.remove()
  let present = element.firstChild
  for (const next of [...wanted.childNodes]) {
    const key = next.dataset?.key
    const match = key ? keyed.get(key) : present && !present.dataset?.key && isAlike(present, next) ? present : null
    if (!match) {
      element.insertBefore(next, present)
      continue
    }
    if (match === present) present = present.nextSibling
    else element.insertBefore(match, present)
    patch(match, next)
  }
  while (present) {
    const following = present.nextSibling
    present.remove()
    present = following
  }
}

const isAlike = (a, b) => a.nodeType === b.nodeType && a.nodeName === b.nodeName

function patch(element, wanted) {
  if (element.nodeType === Node.TEXT_NODE) {
    if (element.data !== wanted.data) element.data = wanted.data
    return
  }
  for (const { name } of [...element.attributes]) {
    // The user opens and closes details, and scripts set styles.
    if (!wanted.hasAttribute(name) && name !== 'open' && name !== 'style') element.removeAttribute(name)
  }
  for (const { name, value } of [...wanted.attributes]) {
    if (element.getAttribute(name) !== value) element.setAttribute(name, value)
  }
  for (const name in element.handlers) if (!wanted.handlers[name]) element[name] = null
  Object.assign(element, wanted.handlers)
  element.handlers = wanted.handlers
  patchChildren(element, wanted)
}

// Formats

const NO_EXPIRY_MS = 9_223_372_036_854

export const number = value => Number(value).toLocaleString('en-US')

export const plural = (count, noun) => `${number(count)} ${noun}${Number(count) === 1 ? '' : 's'}`

/** A duration in at most two units, such as 8.3 s or 4 min 10 s. */
export function duration(milliseconds) {
  const ms = Math.max(0, Number(milliseconds))
  if (ms < 1000) return `${Math.round(ms)} ms`
  if (ms < 60_000) return `${(Math.floor(ms / 100) / 10).toFixed(1)} s`
  const seconds = Math.floor(ms / 1000)
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min ${seconds % 60} s`
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)} h ${Math.floor(seconds / 60) % 60} min`
  return `${Math.floor(seconds / 86_400)} d ${Math.floor(seconds / 3600) % 24} h`
}

const CLOCK = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit', second: '2-digit', timeZoneName: 'short' })

/** A local time with its zone, and with its date unless it is today. */
export function time(milliseconds) {
  const at = new Date(Number(milliseconds))
  return at.toDateString() === new Date().toDateString()
    ? CLOCK.format(at)
    : `${at.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })} ${CLOCK.format(at)}`
}

export const date = milliseconds => new Date(Number(milliseconds)).toLocaleDateString('en-GB', { day: 'numeric', month: 'short', year: 'numeric' })

const INVISIBLE = String.raw`\p{Cc}\u00ad\u061c\u180e\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb`
const AT_EDGE = String.raw`[${INVISIBLE}\p{Zs}\u200c\u200d]+`
// Browsers show several spaces as one.
const HIDDEN = new RegExp(String.raw`^${AT_EDGE}|${AT_EDGE}$|[${INVISIBLE}\u00a0]|(?<= ) `, 'gu')

/** Shows spaces and invisible characters that would make two names look the same, as the command line does. */
export const visible = value =>
  value.replace(HIDDEN, found => [...found].map(c => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`).join(''))

export const lockLink = name => `#/lock?name=${encodeURIComponent(name)}`

/** The name of a lock as a link. A long name is cut by the style sheet; its title has all of it. */
export const lockName = name => h('a', { class: 'name', href: lockLink(name), title: name }, h('bdi', null, visible(name)))

/** The id of a session as the command prints it. The API has it in Base64. */
export const sessionHex = id => [...atob(id)].map(it => it.charCodeAt(0).toString(16).padStart(2, '0')).join('')

export const sessionLink = id => h('a', { class: 'code', href: `#/session?id=${encodeURIComponent(id)}` }, sessionHex(id))

/** A UUID, an id of the Python or Node.js client, or a pseudonym. */
const RANDOM_ID = /^([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|[A-Za-z0-9+/]{22}==|hidden-[0-9a-f]{12})$/

/** An owner: its id, unless that is random and the label says more. At the ports of other protocols, its address. */
export function ownerText(owner, label, origin) {
  if (origin && !['grpc', 'http'].includes(origin.protocol)) return visible(`${label} ${origin.address}`)
  const id = owner?.id || ''
  return visible(((!id || RANDOM_ID.test(id)) && label) || id || 'a session')
}

export function ownerName(owner, label, origin) {
  const main = ownerText(owner, label, origin)
  const more = label && !main.startsWith(label) ? visible(label) : ''
  return h('span', { class: 'owner', title: [main, more].filter(Boolean).join(', ') },
    h('bdi', null, main), more && h('small', null, ' ', h('bdi', null, more)))
}

/** The connection on which a holder or waiter has requested its lock. */
export const originText = ({ address, protocol, principal, name }, label) =>
  visible([`${address} over ${protocol}`, principal && `principal ${principal}`, name !== label && name].filter(Boolean).join(', '))

/** The remaining lease of a hold as a bar. It turns amber when the holder has not renewed for two thirds of the TTL. */
export function leaseBar(hold) {
  if (Number(hold.remainingMs) >= NO_EXPIRY_MS) return h('span', { class: 'lease' }, 'does not expire')
  const isLate = hold.remainingMs * 3 < Number(hold.ttlMs)
  return h('span', { class: 'lease' },
    h('progress', { max: hold.ttlMs, value: hold.remainingMs, class: isLate && 'late', 'aria-label': 'remaining lease' }),
    h('span', null, duration(hold.remainingMs)))
}

export const empty = (title, more) => h('div', { class: 'empty' }, h('strong', null, title), more && h('p', null, more))

/** The head of a table. Columns are texts, or objects with a text and a class. A column without a text contains buttons. */
export const tableHead = columns => h('thead', null, h('tr', null, columns.map(it =>
  (it ? h('th', { scope: 'col', class: it.class }, it.text ?? it) : h('td')))))

/** A table. A narrow window has no room for its head, so each cell also gets the text of its column. */
export function table(label, columns, rows) {
  const body = h('tbody', null, rows)
  for (const row of body.rows) [...row.cells].forEach((cell, i) => { cell.dataset.label = columns[i]?.text ?? columns[i] ?? '' })
  return h('div', { class: 'table', role: 'region', 'aria-label': label, tabindex: '0' }, h('table', null, tableHead(columns), body))
}

/** Explains an error in words. */
export function problemText(e) {
  const sentence = `${e.message[0].toUpperCase()}${e.message.slice(1)}${e.message.endsWith('.') ? '' : '.'}`
  return sentence + (e.mayHaveHappened ? ' The change may have happened: check before you repeat it.' : '')
}

export const errorNote = e => h('p', { class: 'note bad', role: 'alert', 'data-key': 'problem' }, problemText(e))

/** Tells the user what has happened, also through a screen reader. */
export function announce(message) {
  const note = h('p', null, message)
  document.getElementById('messages').append(note)
  setTimeout(() => note.remove(), 8000)
}

/**
 * Asks before a change. The dialog names the risk, and its button names the change.
 *
 * @param fields elements with a `name`, whose values `run` receives
 * @param run makes the change and returns what to announce; if it fails, the dialog stays open with the reason
 */
export function confirm({ title, risk, fields = [], button, run }) {
  const problem = h('div', { role: 'alert' })
  const submit = h('button', { class: 'danger' }, button)
  const form = h('form', {
    onsubmit: async event => {
      event.preventDefault()
      submit.disabled = true
      problem.replaceChildren()
      try {
        const message = await run(Object.fromEntries(new FormData(form)))
        dialog.close()
        announce(message)
      } catch (e) {
        problem.replaceChildren(errorNote(e))
        submit.disabled = false
      }
    },
  },
  h('h2', { id: 'dialog-title' }, title),
  h('p', null, risk), fields, problem,
  h('div', { class: 'buttons' }, h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel'), submit))
  const dialog = h('dialog', { 'aria-labelledby': 'dialog-title', onclose: () => dialog.remove() }, form)
  document.body.append(dialog)
  dialog.showModal()
}

export const field = (label, attributes, hint) =>
  h('label', { class: 'field' }, h('span', null, label), h('input', attributes), hint && h('small', null, hint))

/** Calls a function again and again: `every` ms after its end, and not while the page is hidden. Returns a function that stops this. */
export function repeat(every, run) {
  const stopping = new AbortController()
  let timer = 0
  let isRunning = false
  const next = async () => {
    if (isRunning) return
    clearTimeout(timer)
    isRunning = true
    if (!document.hidden) await run(stopping.signal)
    isRunning = false
    if (!stopping.signal.aborted) timer = setTimeout(next, every)
  }
  document.addEventListener('visibilitychange', () => document.hidden || next(), { signal: stopping.signal })
  next()
  return () => {
    stopping.abort()
    clearTimeout(timer)
  }
}

/**
 * Keeps a view up to date. An error replaces what was read before, which may no longer be true. If there is only no answer,
 * the view stays, with a note of its age.
 */
export function live(root, every, read, render) {
  let data
  let readAt = 0
  root.replaceChildren(h('p', { class: 'loading' }, 'Loading…'))
  return repeat(every, async signal => {
    let note
    try {
      data = await read(signal)
      readAt = Date.now()
    } catch (e) {
      if (e.isSlow && data) {
        note = slowNote(readAt)
      } else if (e.status !== 0) { // the header reports a node that does not answer
        data = undefined
        note = errorNote(e)
      }
    }
    if (!signal.aborted) update(root, note, data?.isStale && staleNote(data.header), data && render(data))
  })
}

// The key of a note keeps `update` from replacing the elements after it, such as a field in which the user is typing.
const slowNote = readAt => h('p', { class: 'note warn', role: 'status', 'data-key': 'slow' },
  `The node answers slowly, or the cluster has no leader. The page shows what it knew at ${time(readAt)}, and tries again.`)

export const staleNote = header =>
  h('p', { class: 'note warn', 'data-key': 'stale' }, 'There is no leader now. This is what node ', header.nodeId, ' knows',
    header.ageMs === undefined ? '.' : `; it is up to ${duration(header.ageMs)} old.`)
