// The state of the nodes, the rates of this node, and what is wrong. All views share it.

import { identify, may, prefixes } from './access.js'
import { connection, get, text } from './api.js'
import { worstJobs } from './job-links.js'
import { announce, number, problemText, repeat } from './ui.js'
import { UNKNOWN_DEADLOCKS, deadlocks, lacksDeadlocks, ownerKey } from './waits.js'

const SAMPLES = 60
const SMOOTHED = 5

/** Sends `change` after each update. `samples` are the values of the charts, two seconds apart. */
export const cluster = Object.assign(new EventTarget(), { own: '', httpPorts: new Map(), members: [], limits: [], waits: null, probableDeadlock: [], lacksDeadlocks: false, badJobs: {}, samples: [], leader: '', term: 0, problem: null })

export function follow() {
  // Each read has its own loop, because some wait for a leader.
  const keep = (every, read, use, forget) => repeat(every, async () => {
    try {
      use(await read())
    } catch (e) {
      // If the node does not answer, the header says that the page shows what it knew before.
      if (e.status !== 0) forget(e)
    }
    cluster.dispatchEvent(new Event('change'))
  })
  // A refused request would be a line in the audit log each second.
  const ofAllLocks = path => () => identify().then(() => may('READ') && get(path))
  keep(1000, () => get('/v1/nodes'), it => readMembers(it.members), problem => Object.assign(cluster, { members: [], problem }))
  keep(2000, () => get('/v1/node'), it => Object.assign(cluster, { own: it.nodeId, httpPorts: new Map(it.members.map(one => [one.nodeId, one.httpPort])) }), () => {})
  keep(900, ofAllLocks('/v1/limits'), it => { cluster.limits = it.limits || [] }, () => { cluster.limits = [] })
  keep(900, ofAllLocks('/v1/waits'), it => Object.assign(cluster, { waits: it.edges || null, probableDeadlock: it.probableDeadlock || [], lacksDeadlocks: lacksDeadlocks(it) }),
    () => Object.assign(cluster, { waits: null, probableDeadlock: [], lacksDeadlocks: false }))
  keep(4900, () => identify().then(() => prefixes('READ').length > 0 && worstJobs({ onlyProblems: true })),
    it => { cluster.badJobs = it || {} }, () => { cluster.badJobs = {} })
  keep(2000, () => text('/metrics'), readMetrics, () => { cluster.samples = [] })
}

/** The address of the present view at another node; undefined if that node has no HTTP port. */
export function consoleOf(nodeId) {
  const port = cluster.httpPorts.get(nodeId)
  const endpoint = cluster.members.find(it => it.member.nodeId === nodeId)?.member.endpoint
  if (!port || !endpoint) return undefined
  return Object.assign(new URL(location.href), { hostname: endpoint.replace(/:\d+$/, ''), port }).href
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
  cluster.problem = null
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
    at: performance.now(), grants: 0, expiries: 0, leader: cluster.members.find(it => it.member.nodeId === cluster.leader)?.status,
    locks: inUse('LOCKS'), sessions: inUse('SESSIONS'), waiting: waiting(),
  }
  for (const [, name, labels, value] of lines.matchAll(/^(holdfast_\w+)(\{.*\})? (\S+)$/gm)) {
    if (name === 'holdfast_grants_total') sample.grants = Number(value)
    if (name === 'holdfast_holds_ended_total' && labels.includes('"expired"')) sample.expiries = Number(value)
  }
  // Rates of the last ten seconds. After a restart of the node, its counters begin at 0.
  const before = cluster.samples.at(-SMOOTHED) || cluster.samples[0]
  if (before && sample.grants >= before.grants) {
    const seconds = (sample.at - before.at) / 1000
    sample.grantRate = (sample.grants - before.grants) / seconds
    sample.expiryRate = Math.max(0, sample.expiries - before.expiries) / seconds
    sample.commitMs = meanCommitMs(before.leader, sample.leader)
  }
  cluster.samples = [...cluster.samples, sample].slice(-SAMPLES)
}

/** The mean commit time between two states of the leader, if it is the same leader and has committed anything. */
function meanCommitMs(from, to) {
  const commits = from && from.term === to?.term ? to.commits - from.commits : 0
  return commits > 0 ? (to.commitNs - from.commitNs) / commits / 1e6 : undefined
}

const REMEDIES = {
  WAITING: 'Start the nodes that are missing, or correct their addresses.',
  NO_LEADER: 'If this lasts, check the network between the nodes.',
  OUT_OF_TOUCH: 'Check the network between the nodes.',
  CATCHING_UP: 'Wait while its log index grows. If it does not, check its link to the leader.',
  LINK_SLOW: 'Check bandwidth and packet loss between the leader and that member.',
  REQUESTS_FAIL: 'Let it reach the client port of each member: check firewall, DNS and certificates.',
  MEMBER_UNREACHABLE: 'Let the nodes reach the client port of that member: check firewall, DNS and certificates.',
  AUDIT_FAILED: 'Free or repair the disk of audit.file.',
  LOG_STALLED: 'Check the program that collects its log.',
  STOPPING: 'Start it again if nobody stopped it on purpose.',
  DISK_FULL: 'Free space on its disk.',
  DISK_NEARLY_FULL: 'Free space on its disk.',
  DISK_STALLED: 'Find out what else uses its disk, or replace the disk.',
  DISK_SLOW: 'Find out what else uses its disk, or replace the disk.',
  SNAPSHOT_FAILED: 'Free space on its disk; its log explains more.',
  BACKUP_OLD: 'Free or repair the disk of backup.folder.',
  BACKUP_NOT_FETCHED: 'Run holdfast backup regularly on another machine, for example by cron.',
  HEAP_TOO_SMALL: 'Give it a larger heap, or lower the limit store-mib.',
  STORE_FULL: 'Release locks or delete keys, or raise that limit. A higher store-mib can need larger heaps.',
  PORT_STALLED: 'If it lasts, save a thread dump of the node and restart it.',
  LOCK_CONFLICT: 'Stop one of the two clients of each lock that its log names.',
  CERTIFICATE_EXPIRES: 'Replace the certificate.',
  TOKEN_EXPIRES: 'Replace the token. The page Principals shows whose it is.',
  TOKEN_NOT_REVOKED: 'Remove the token with holdfast auth revoke, or put it back into the file.',
  ISSUER_UNREACHABLE: 'Its log names the identity provider and the cause.',
  ACCESS_SUSPENDED: 'Accept the access tokens with holdfast auth resume.',
  CERTIFICATE_INVALID: 'Replace the certificate.',
  RAFT_PORT_OPEN: 'Use TLS between the nodes (tls.raft).',
  WRONG_PEER: 'Correct the address, or stop the node of the other cluster.',
  PORT_FAILED: 'Report the error in its log, and restart it.',
  MEMBERS_DIFFER: 'Start the expected node without data, or remove that member if its host is gone.',
}

const list = (ids, last) => (ids.length < 2 ? ids.join() : `${ids.slice(0, -1).join(', ')} ${last} ${ids.at(-1)}`)

/**
 * What is wrong, and what to do.
 *
 * @return `level` (`good`, `warn`, `bad` or `unknown`), a `title` and `advice`, and `more` lines about single nodes
 */
export function health() {
  const found = diagnose()
  return found.level === 'warn' ? { ...found, title: `${found.title} ${cluster.leader} leads.` } : found
}

function diagnose() {
  const { members, leader } = cluster
  if (connection.needsToken) return { level: 'unknown', title: 'This cluster needs an access token.', advice: '', more: [] }
  if (connection.lostSince) {
    return { level: 'bad', title: 'The node that serves this page does not answer.', advice: 'Start it, or open the console of another node.', more: [] }
  }
  if (cluster.problem) return { level: 'unknown', title: 'The state of the cluster is not known.', advice: problemText(cluster.problem), more: [] }
  if (!members.length) return { level: 'unknown', title: 'Asking the nodes…', advice: '', more: [] }
  const silent = members.filter(it => !it.status).map(it => it.member.nodeId)
  const needed = Math.floor(members.length / 2) + 1
  const spare = members.length - silent.length - needed
  const troubles = members.flatMap(({ member, status }) =>
    (status?.troubles || []).filter(it => leader || it.kind !== 'NO_LEADER').map(it => ({ node: member.nodeId, ...it })))
  const nodesWith = trouble => troubles.filter(it => it.message === trouble.message).map(it => it.node)
  const more = [...new Set(troubles.map(it => `${list(nodesWith(it), 'and')}: ${it.message}. ${REMEDIES[it.kind] || ''}`))]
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
    const nodes = [...new Set(troubles.map(it => it.node))]
    return { level: 'warn', title: `The cluster works, but ${list(nodes, 'and')} ${nodes.length === 1 ? 'needs' : 'need'} attention.`, advice: more[0], more: more.slice(1) }
  }
  if (deadlocks(cluster.waits || []).length) {
    return { level: 'warn', title: 'The cluster works, but some clients wait for each other.', advice: '', more }
  }
  if (cluster.lacksDeadlocks) {
    return { level: 'warn', title: 'The cluster works, but the state of its locks is not known.', advice: UNKNOWN_DEADLOCKS, more }
  }
  if (cluster.badJobs.jobs?.length) {
    return { level: 'warn', title: `The cluster works, but ${cluster.badJobs.jobs.length === 1 ? 'a job needs' : 'some jobs need'} attention.`, advice: '', more }
  }
  return {
    level: 'good',
    title: 'The cluster is healthy.',
    advice: members.length === 1 ? 'Its only node works.' : `All ${number(members.length)} nodes work; ${leader} leads.`,
    more,
  }
}
