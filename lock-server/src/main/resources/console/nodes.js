// The nodes of the cluster, its members and limits.

import { isLimited, may } from './access.js'
import { consoleLink } from './account.js'
import { connection, post } from './api.js'
import { cluster, consoleOf } from './cluster.js'
import { confirm, date, duration, errorNote, field, h, number, table, update } from './ui.js'

const BYTES = ['B', 'KiB', 'MiB', 'GiB', 'TiB']

function size(bytes) {
  const unit = Math.min(BYTES.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10))
  return `${number((bytes / 1024 ** unit).toFixed(unit > 2 ? 1 : 0))} ${BYTES[unit]}`
}

/** Each node reports the same access tokens, and the start page names them once. */
const isOfNode = trouble => trouble.kind !== 'TOKEN_EXPIRES'

/** Says when a member with a higher priority than the leader asks for the leadership. */
function priorityText({ priority, leadershipAttemptMs, leadershipObstacle }) {
  if (leadershipAttemptMs === undefined) return ` priority ${priority}`
  const when = Number(leadershipAttemptMs) ? `in ${duration(Math.ceil(leadershipAttemptMs / 1000) * 1000)}` : 'now'
  return ` priority ${priority}, asks for the leadership ${when}${leadershipObstacle ? `; ${leadershipObstacle}` : ''}`
}

/** A row for each node, with a last cell for its actions if there are any. */
export function nodeTable(actions) {
  const ahead = Math.max(0, ...cluster.members.map(it => Number(it.status?.appliedIndex || 0)))
  return table('Nodes', ['Node', 'State', { text: 'Entries behind', class: 'number' }, { text: 'Leases', class: 'number' },
    { text: 'Disk free', class: 'number' }, 'Address', 'Version', 'Certificate expires', ...(actions ? [''] : [])],
  cluster.members.map(({ member, status: known, error }) => {
    // All that the page knows about the nodes comes from the one that serves it.
    const status = connection.lostSince ? undefined : known
    const isUnknown = connection.lostSince > 0 && member.nodeId !== cluster.own
    const trouble = status ? status.troubles.filter(isOfNode).map(it => it.message).join('; ') : isUnknown ? 'unknown' : error || 'does not answer'
    const role = status && (status.nodeId === cluster.leader ? 'leader' : status.waiting ? 'waiting' : status.role.toLowerCase())
    return h('tr', { 'data-key': member.nodeId },
      h('td', null, h('span', { class: `dot ${status ? (trouble ? 'warn' : 'good') : isUnknown ? 'unknown' : 'bad'}` }), member.nodeId),
      h('td', null, role && h('b', { class: role }, role), role && trouble && ', ', trouble && h('span', { class: 'trouble' }, trouble),
        status?.priority > 0 && h('small', null, priorityText(status))),
      h('td', { class: 'number' }, status && number(ahead - status.appliedIndex)),
      h('td', { class: 'number' }, status && number(status.leases)),
      h('td', { class: 'number' }, status?.diskFreeBytes && size(status.diskFreeBytes)),
      h('td', { class: 'code' }, member.endpoint),
      h('td', null, status ? status.version : 'unknown'),
      h('td', null, !status ? 'unknown' : Number(status.certificateExpiresMs) ? date(status.certificateExpiresMs) : 'no TLS'),
      actions && h('td', { class: 'action' }, actions(member, status)))
  }))
}

const fullest = limit => limit.fullestNamespace || limit.fullestPrincipal

export function nodes(root) {
  const actions = ({ nodeId }, status) => [
    status && nodeId !== cluster.leader && h('button', { onclick: () => transfer(nodeId) }, 'Make leader…'),
    status && nodeId !== cluster.own && consoleOf(nodeId) && consoleLink(nodeId, 'Its console'),
    nodeId === cluster.own && h('button', { onclick: () => snapshot(nodeId) }, 'Take snapshot…'),
    cluster.members.length > 1 && h('button', { onclick: () => remove(nodeId) }, 'Remove…'),
  ]
  const draw = () => update(root,
    h('div', { class: 'toolbar' }, h('h1', null, 'Nodes'), h('span', { class: 'count' }, cluster.members.length > 0 && `term ${number(cluster.term)}`),
      may('ADMIN') && h('div', { class: 'choice' }, h('button', { onclick: add }, 'Add a node…'))),
    cluster.problem && errorNote(cluster.problem),
    nodeTable(may('ADMIN') && actions),
    may('ADMIN') && cluster.members.length > 1 && h('p', { class: 'more quiet' }, 'A node takes a snapshot only when it is asked in its own console.'),
    h('h2', null, 'Limits'),
    cluster.limits.length === 0 && h('p', { class: 'quiet' }, isLimited() ? 'The limits need the permission read for all locks.' : 'The limits are not known now.'),
    cluster.limits.length > 0 && table('Limits', ['Limit', { text: 'In use', class: 'number' }, { text: 'Limit', class: 'number' }, 'Share'], cluster.limits.map(it =>
      h('tr', { 'data-key': it.name },
        h('td', null, it.name.toLowerCase().replaceAll('_', ' '), fullest(it) && h('small', null, ` fullest: ${fullest(it)}`)),
        h('td', { class: 'number' }, it.used === undefined ? '' : number(it.used)),
        h('td', { class: 'number' }, number(it.most)),
        h('td', null, it.used !== undefined && h('progress', { max: it.most, value: it.used, class: it.used > it.most * 0.9 && 'late', 'aria-label': 'in use' }))))))
  cluster.addEventListener('change', draw)
  draw()
  return () => cluster.removeEventListener('change', draw)
}

function transfer(nodeId) {
  const priority = cluster.members.find(it => it.member.nodeId === nodeId)?.status?.priority
  const preferred = cluster.members.filter(it => it.status?.priority > priority).map(it => it.member.nodeId)
  confirm({
    title: `Make ${nodeId} the leader?`,
    risk: `All requests wait while ${nodeId} takes over, usually for less than a second. No lock is lost.`
      + (preferred.length > 0 ? ` The leadership will return to ${preferred.join(' or ')}, which has a higher priority.` : ''),
    button: `Make ${nodeId} the leader`,
    run: async () => `${(await post('/v1/leadership/transfer', { nodeId, ifLeaderId: cluster.leader })).leaderId} leads now.`,
  })
}

function snapshot(nodeId) {
  confirm({
    title: `Take a snapshot on ${nodeId}?`,
    risk: `${nodeId} writes its state to disk and shortens its log. On a busy disk, requests can take longer meanwhile.`,
    button: 'Take a snapshot',
    run: async () => {
      const { taken, index, bytes } = await post('/v1/snapshot', {})
      return `${taken ? `${nodeId} took` : `${nodeId} already had`} a snapshot at log index ${number(index)} (${size(bytes)}).`
    },
  })
}

function remove(nodeId) {
  const left = cluster.members.length - 1
  const spare = left - Math.floor(left / 2) - 1
  confirm({
    title: `Remove ${nodeId} from the cluster?`,
    risk: `Its node stops. The cluster then has ${left === 1 ? 'one node' : `${left} nodes`} and ${spare ? `survives the loss of ${spare}` : 'stops if one fails'}. To come back, ${nodeId} needs an empty data folder.`,
    button: `Remove ${nodeId}`,
    run: async () => {
      await post('/v1/members/remove', { nodeId })
      return `${nodeId} is not a member any more.`
    },
  })
}

function add() {
  confirm({
    title: 'Add a node?',
    risk: 'The node must already run with an empty data folder, and reach the others at their Raft addresses. With an even number of nodes, the cluster survives no more failures than with one less.',
    fields: [
      field('Id', { name: 'nodeId', required: true, maxlength: 64, pattern: '[A-Za-z0-9][A-Za-z0-9._\\-]*', autocomplete: 'off' }),
      field('Address for clients', { name: 'endpoint', required: true, placeholder: 'host:port', autocomplete: 'off' }),
      field('Address for the other nodes (Raft)', { name: 'raftAddress', required: true, placeholder: 'host:port', autocomplete: 'off' }),
    ],
    button: 'Add the node',
    run: async values => {
      const { members } = await post('/v1/members/add', values, 310_000)
      return `${values.nodeId} is a member. The cluster has ${members.length} nodes.`
    },
  })
}
