// The state of the nodes, the rates of this node, and what is wrong. All views share it.

import { connection, get, text } from './api.js'
import { announce, number, repeat } from './ui.js'
import { deadlocks, ownerKey } from './waits.js'

const SAMPLES = 60
const SMOOTHED = 5

/** Sends `change` after each update. `samples` are the values of the charts, two seconds apart. */
export const cluster = Object.assign(new EventTarget(), { members: [], limits: [], waits: null, samples: [], leader: '', term: 0 })

export function follow() {
  // Each read has its own loop, because some wait for a leader.
  const keep = (every, path, use) => repeat(every, async () => {
    try {
      use(await (path === '/metrics' ? text(path) : get(path)))
    } catch {
      // The header shows that the node does not answer, or that it needs an access token.
    }
    cluster.dispatchEvent(new Event('change'))
  })
  keep(1000, '/v1/nodes', it => readMembers(it.members))
  keep(900, '/v1/limits', it => { cluster.limits = it.limits })
  keep(900, '/v1/waits', it => { cluster.waits = it.edges })
  keep(2000, '/metrics', readMetrics)
}

/** The number of locks or sessions, if it is known. */
export const inUse = limit => cluster.limits.find(it => it.name === limit)?.used

/** The number of waiting clients, if it is known. The node names at most 1,000 waits. */
export const waiting = () => cluster.waits?.length && new Set(cluster.waits.map(it => ownerKey(it.waiter))).size

function readMembers(members) {
  const before = cluster.leader
  const leading = members.map(it => it.status).filter(it => it?.leaderReady)
  // A former leader may not know about the new one. The one with the greater term is right.
  leading.sort((a, b) => Number(b.term) - Number(a.term))
  cluster.members = members
  cluster.leader = leading[0]?.nodeId || ''
  cluster.term = Math.max(0, ...members.map(it => Number(it.status?.term || 0)))
  if (cluster.leader) {
    if (cluster.lastLeader && cluster.lastLeader !== cluster.leader) {
      announce(`${cluster.leader} is the new leader, after ${cluster.lastLeader}.`)
    }
    cluster.lastLeader = cluster.leader
  } else if (before) {
    announce(`${before} does not lead any more. The nodes elect a new leader.`)
  }
}

function readMetrics(lines) {
  const sample = {
    at: performance.now(), grants: 0, expiries: 0, commits: [],
    locks: inUse('LOCKS'), sessions: inUse('SESSIONS'), waiting: waiting(),
  }
  for (const [, name, labels, value] of lines.matchAll(/^(holdfast_\w+)(\{.*\})? (\S+)$/gm)) {
    if (name === 'holdfast_grants_total') sample.grants = Number(value)
    if (name === 'holdfast_holds_ended_total' && labels.includes('"expired"')) sample.expiries = Number(value)
    if (name === 'holdfast_leading') sample.isLeading = Number(value) === 1
    if (name === 'holdfast_commit_seconds_bucket') {
      sample.commits.push([Number(labels.match(/le="([^"]+)"/)[1].replace('+Inf', 'Infinity')), Number(value)])
    }
  }
  // Rates of the last ten seconds. After a restart of the node, its counters begin at 0.
  const before = cluster.samples.at(-SMOOTHED) || cluster.samples[0]
  if (before && sample.grants >= before.grants) {
    const seconds = (sample.at - before.at) / 1000
    sample.grantRate = (sample.grants - before.grants) / seconds
    sample.expiryRate = Math.max(0, sample.expiries - before.expiries) / seconds
    sample.p99 = sample.isLeading ? quantile(0.99, before.commits, sample.commits) : undefined
  }
  cluster.samples = [...cluster.samples, sample].slice(-SAMPLES)
}

/** The upper bound in ms of the histogram bucket that contains a quantile of what happened between two samples. */
function quantile(share, from, to) {
  const counts = to.map(([bound, count], i) => [bound, count - (from[i]?.[1] || 0)])
  const total = counts.at(-1)?.[1]
  return total > 0 ? counts.find(([, count]) => count >= share * total)[0] * 1000 : undefined
}

const REMEDIES = {
  WAITING: 'Start the nodes that are missing, or correct their addresses.',
  OUT_OF_TOUCH: 'Check the network between the nodes.',
  CATCHING_UP: 'Wait: it is still reading the log.',
  STOPPING: 'Start it again if nobody stopped it on purpose.',
  DISK_FULL: 'Free space on its disk.',
  DISK_NEARLY_FULL: 'Free space on its disk.',
  DISK_STALLED: 'Find out what else uses its disk, or replace the disk.',
  DISK_SLOW: 'Find out what else uses its disk, or replace the disk.',
  SNAPSHOT_FAILED: 'Free space on its disk; its log explains more.',
  HEAP_TOO_SMALL: 'Give it a larger heap, or lower the limit store-mib.',
  STORE_FULL: 'Release locks, or raise the heaps and then the limit store-mib.',
  CERTIFICATE_EXPIRES: 'Replace the certificate.',
  CERTIFICATE_INVALID: 'Replace the certificate.',
  RAFT_PORT_OPEN: 'Use TLS between the nodes (tls.raft).',
  WRONG_PEER: 'Correct the address, or stop the node of the other cluster.',
  DOOR_FAILED: 'Report the error in its log, and restart it.',
  MEMBERS_DIFFER: 'Correct the members in its configuration file.',
}

const list = (ids, last) => (ids.length < 2 ? ids.join() : `${ids.slice(0, -1).join(', ')} ${last} ${ids.at(-1)}`)

/**
 * What is wrong, and what to do.
 *
 * @return `level` (`good`, `warn`, `bad` or `unknown`), a `title` and `advice`, and `more` lines about single nodes
 */
export function health() {
  const { members, leader } = cluster
  if (connection.needsToken) return { level: 'unknown', title: 'This cluster needs an access token.', advice: '', more: [] }
  if (connection.lostSince) {
    return { level: 'bad', title: 'The node that serves this page does not answer.', advice: 'Start it, or open the console of another node.', more: [] }
  }
  if (!members.length) return { level: 'unknown', title: 'Asking the nodes…', advice: '', more: [] }
  const silent = members.filter(it => !it.status).map(it => it.member.nodeId)
  const needed = Math.floor(members.length / 2) + 1
  const spare = members.length - silent.length - needed
  const troubles = members.flatMap(({ member, status }) =>
    (status?.troubles || []).filter(it => it.kind !== 'NO_LEADER').map(it => ({ node: member.nodeId, ...it })))
  const more = troubles.map(it => `${it.node}: ${it.message}. ${REMEDIES[it.kind] || ''}`)
  const doNot = silent.length === 1 ? 'does not answer' : 'do not answer'
  if (spare < 0) {
    const choice = silent.length > -spare ? `${-spare > 1 ? `at least ${-spare} of ` : ''}${list(silent, 'or')}` : list(silent, 'and')
    return {
      level: 'bad',
      title: `The cluster has stopped: ${silent.length} of ${members.length} nodes ${doNot}.`,
      advice: `Start ${choice}. Until then no lock is granted or released, and no lease expires.`,
      more,
    }
  }
  if (!leader) {
    return {
      level: 'bad',
      title: 'The cluster has no leader.',
      advice: 'An election takes a second or two. If this lasts, check that the nodes reach each other at their Raft addresses.',
      more,
    }
  }
  if (silent.length) {
    return {
      level: 'warn',
      title: `The cluster works, but ${list(silent, 'and')} ${doNot}.`,
      advice: `Start ${list(silent, 'and')}. ${spare > 0 ? `The cluster still works if ${spare === 1 ? 'one more node fails' : `${spare} more fail`}.` : 'The cluster stops if one more node fails.'}`,
      more,
    }
  }
  if (more.length) {
    return { level: 'warn', title: `The cluster works, but ${list([...new Set(troubles.map(it => it.node))], 'and')} needs attention.`, advice: more[0], more: more.slice(1) }
  }
  if (deadlocks(cluster.waits || []).length) {
    return { level: 'warn', title: 'The cluster works, but some clients wait for each other.', advice: '', more }
  }
  return {
    level: 'good',
    title: 'The cluster is healthy.',
    advice: members.length === 1 ? 'Its only node works.' : `All ${number(members.length)} nodes work; ${leader} leads.`,
    more,
  }
}
