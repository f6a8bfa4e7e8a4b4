// Who is signed in, and the form for an access token.

import { callerName, forgetCaller } from './access.js'
import { forgetAccessToken, hasAccessToken, signIn } from './api.js'
import { cluster, consoleOf } from './cluster.js'
import { errorNote, field, h } from './ui.js'

const SIGN_OUT = '#/sign-out'
const SIGNED_OUT = 'holdfast-signed-out'

/** Whether this page was loaded by a sign-out. */
let hasSignedOut = Boolean(sessionStorage.getItem(SIGNED_OUT))
sessionStorage.removeItem(SIGNED_OUT)

function signOut() {
  forgetAccessToken()
  sessionStorage.setItem(SIGNED_OUT, 'true')
  if (location.hash === SIGN_OUT) history.replaceState(null, '', '#/')
  location.reload()
}

if (location.hash === SIGN_OUT) signOut()

// Reload a page that the Back button restores from the browser's cache, if the tab has no token. The page would
// otherwise still show the data that it read before the token was removed.
addEventListener('pageshow', event => event.persisted && !hasAccessToken() && location.reload())

/** @param askForToken shows the form */
export function account(askForToken) {
  const name = callerName()
  return [
    name && h('a', { href: '#/principals', title: 'Show my permissions' }, name),
    name && !hasAccessToken() && h('small', null, 'by certificate; close the browser to sign out'),
    hasAccessToken() ? h('button', { onclick: signOut }, 'Sign out') : h('button', { onclick: askForToken }, 'Use a token'),
  ]
}

/**
 * A link to the console of another node. Following it in the same tab signs out at this node, because the browser keeps
 * a separate token for each node, and this node's token would otherwise stay in the tab.
 */
export const consoleLink = (nodeId, text) => h('a', {
  href: consoleOf(nodeId),
  onclick: event => { if (!(event.ctrlKey || event.metaKey || event.shiftKey)) forgetAccessToken() },
}, text)

const OTHER_CONSOLES = 'holdfast-other-consoles'

/**
 * Saves the sign-out links of the other consoles while the user is signed in. They are shown after a sign-out, when the
 * cluster no longer tells this page its members.
 */
cluster.addEventListener('change', () => {
  const others = cluster.members.map(it => it.member.nodeId).filter(id => id !== cluster.own && consoleOf(id))
  if (hasAccessToken() && others.length > 0) {
    sessionStorage.setItem(OTHER_CONSOLES, JSON.stringify(others.map(id => [id, new URL(SIGN_OUT, consoleOf(id)).href])))
  }
})

export function signedOutNote() {
  const others = JSON.parse(sessionStorage.getItem(OTHER_CONSOLES) ?? '[]')
  return hasSignedOut && h('p', { class: 'note' }, 'You are signed out at this node.', others.length > 0 && [
    ' If this tab has signed in at another one, it can still be signed in there: ',
    others.map(([id, href], i) => [i > 0 && ', ', h('a', { href }, `sign out at ${id}`)]), '.'])
}

/** @param signedIn runs after the node has accepted a token */
export function tokenForm(signedIn) {
  const problem = h('div', null, hasAccessToken() && h('p', { role: 'alert' }, 'The cluster no longer accepts the access token of this tab.'))
  return h('form', {
    class: 'note warn access',
    onsubmit: async event => {
      event.preventDefault()
      problem.replaceChildren()
      try {
        await signIn(event.target.elements.token.value.trim())
        hasSignedOut = false
        forgetCaller()
        signedIn()
      } catch (e) {
        problem.replaceChildren(errorNote(e))
      }
    },
  }, field('Access token', { name: 'token', type: 'password', required: true, autocomplete: 'off' }, 'The tab keeps it until it is closed.'),
  h('button', null, 'Use token'), problem)
}
