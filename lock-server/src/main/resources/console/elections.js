// Elections: locks whose holder publishes a value, such as the address of a leader.

import { isLimited, scanner, scopeNote } from './access.js'
import { duration, empty, h, live, lockName, number, ownerName, table, visible } from './ui.js'

/** Searches all locks, because only their holders show whether they are elections. */
export function elections(root) {
  return live(root, 900, scanner(it => it.holders[0]?.terms.value), ({ found, searched, isComplete }) => [
    h('div', { class: 'toolbar' }, h('h1', null, 'Elections'), h('span', { class: 'count' }, number(found.length))),
    scopeNote(),
    !isComplete && h('p', { class: 'note' }, `${number(searched)} locks searched so far…`),
    found.length === 0 && isComplete && empty(isLimited() ? 'None of your locks is an election.' : 'No leader is elected.', 'An election is a lock whose holder publishes a value. Take part in one with: holdfast elect services/billing --value host:port'),
    found.length > 0 && table('Elections', ['Election', 'Leader', 'Value', { text: 'Leads for', class: 'number' }, { text: 'Candidates', class: 'number' }],
      found.map(it => h('tr', { 'data-key': it.name },
        h('td', null, lockName(it.name)),
        h('td', null, ownerName(it.holders[0].owner, it.holders[0].ownerLabel, it.holders[0].origin)),
        h('td', { class: 'code' }, h('bdi', null, visible(it.holders[0].terms.value))),
        h('td', { class: 'number' }, duration(it.holders[0].heldMs)),
        h('td', { class: 'number' }, number(it.waiterCount))))),
  ])
}
