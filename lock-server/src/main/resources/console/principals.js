// The user's own permissions and, for administrators, all principals with their permissions and access tokens.

import { identify, may } from './access.js'
import { get } from './api.js'
import { date, empty, h, live, number, table, visible } from './ui.js'

const TOKEN_ID_BYTES = 6

const rules = permissions => (permissions.length === 0 ? 'no permission' : permissions.map(it => h('div', null,
  it.permission.toLowerCase(), ' for ', it.prefix ? h('bdi', { class: 'code' }, visible(it.prefix)) : 'all locks')))

const tokenId = token => [...atob(token.sha256).slice(0, TOKEN_ID_BYTES)].map(it => it.charCodeAt(0).toString(16).padStart(2, '0')).join('')

function expiry(token) {
  const end = Number(token.expiresWallTimeMs ?? 0)
  return end === 0 ? '' : `, ${end > Date.now() ? 'expires' : 'expired'} ${date(end)}`
}

export function principals(root) {
  return live(root, 2000, async signal => ({
    caller: await identify(),
    all: may('ADMIN') && await get('/v1/principals', {}, { signal }),
  }), ({ caller, all }) => [
    h('div', { class: 'toolbar' }, h('h1', null, 'Principals'), all && h('span', { class: 'count' }, number(all.principals.length))),
    h('h2', null, caller.name ? `You are ${caller.name}` : 'You have no credentials'),
    h('div', null, rules(caller.permissions)),
    h('h2', null, 'All principals'),
    !all && h('p', { class: 'note' }, 'The list needs the permission admin for all locks.'),
    all && all.principals.length === 0 && empty('There is no principal.', 'Create one with: holdfast auth create NAME --allow acquire=PREFIX'),
    all && all.principals.length > 0 && [
      !all.isRequired && h('p', { class: 'note warn' }, 'The cluster does not require a principal yet. To change that, run: holdfast auth enable'),
      table('Principals', ['Principal', 'Permissions', 'Access tokens'], all.principals.map(it => h('tr', { 'data-key': it.name },
        h('td', null, it.name),
        h('td', null, rules(it.permissions)),
        h('td', null, it.tokens.length === 0 ? 'none' : it.tokens.map(token => h('div', null,
          h('span', { class: 'code' }, tokenId(token)), h('small', null, ` added ${date(token.addedWallTimeMs)}`, expiry(token))))))))],
  ])
}
