// Who is signed in, and the form for an access token.

import { callerName, forgetCaller } from './access.js'
import { hasAccessToken, signIn, signOut } from './api.js'
import { errorNote, field, h } from './ui.js'

export function account() {
  const name = callerName()
  return [
    name && h('a', { href: '#/principals', title: 'Show my permissions' }, name),
    hasAccessToken()
      ? h('button', { onclick: signOut }, 'Sign out')
      : name && h('small', null, 'by certificate; close the browser to sign out'),
  ]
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
        forgetCaller()
        signedIn()
      } catch (e) {
        problem.replaceChildren(errorNote(e))
      }
    },
  }, field('Access token', { name: 'token', type: 'password', required: true, autocomplete: 'off' }, 'The tab keeps it until it is closed.'),
  h('button', null, 'Use token'), problem)
}
