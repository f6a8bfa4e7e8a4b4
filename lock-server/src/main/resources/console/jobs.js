// Jobs: what has run where, with what result, and what has not.

import { may, scopeNote } from './access.js'
import { get, post } from './api.js'
import { confirm, duration, empty, h, live, lockLink, number, plural, table, time, visible } from './ui.js'

const PAGE_SIZE = 100
const RUNS = 20
const WORST_FIRST = ['FAILED', 'OVERDUE', 'RUNNING', 'NOT_RUN', 'OK']
const LEVELS = { FAILED: 'bad', OVERDUE: 'warn', OK: 'good' }
const GOOD = ['SUCCESS', 'FINISHED']

const words = constant => constant.toLowerCase().replace('_', ' ')
const jobLink = name => `#/jobs?name=${encodeURIComponent(name)}`
const allRuns = job => [...job.running, ...job.runs]
const levelOf = run => (run.result === 'RUNNING' ? 'now' : GOOD.includes(run.result) ? 'good' : 'bad')
const host = run => h('bdi', null, visible(run.host))

const resultText = ({ result, code }) => (result === 'VANISHED' ? 'vanished host' : `${words(result)}${code ? ` ${code}` : ''}`)

const state = job => h('span', { class: LEVELS[job.state] || 'quiet' },
  words(job.state), job.state === 'FAILED' && job.isOverdue && ', overdue')

/** The latest runs, oldest first. The height of a bar is its duration, and a failure also has a mark above it. */
function strip(job) {
  const runs = allRuns(job).slice(0, RUNS).reverse()
  const longest = Math.max(1, ...runs.map(it => Number(it.durationMs)))
  const failures = runs.filter(it => levelOf(it) === 'bad').length
  return h('svg', { class: 'strip', viewBox: `0 0 ${RUNS * 8} 26`, role: 'img', 'aria-label': `${plural(runs.length, 'run')}, ${failures} failed` },
    runs.map((run, i) => {
      const x = (RUNS - runs.length + i) * 8
      const height = 4 + 16 * run.durationMs / longest
      return [
        h('rect', { class: levelOf(run), x, y: 26 - height, width: 7, height },
          h('title', null, `${time(run.startWallTimeMs)}: ${resultText(run)}, ${duration(run.durationMs)}, ${visible(run.host)}`)),
        levelOf(run) === 'bad' && h('circle', { cx: x + 3.5, cy: 22 - height, r: 2 }),
      ]
    }))
}

export const jobs = (root, { name }) => (name ? oneJob(root, name) : allJobs(root))

/** Nodes list jobs by name, so the problems are a list of their own, which is read first. */
function allJobs(root) {
  let pages = 1
  return live(root, 1900, async signal => {
    const found = new Map()
    let more = false
    for (const onlyProblems of [true, false]) {
      let page = { more: true, jobs: [] }
      for (let i = 0; i < pages && page.more; i++) {
        page = await get('/v1/jobs', { onlyProblems, after: page.jobs.at(-1)?.name, pageSize: PAGE_SIZE, maxRuns: RUNS }, { signal })
        for (const job of page.jobs) found.set(job.name, job)
      }
      more ||= page.more
    }
    return { all: [...found.values()].sort((a, b) => WORST_FIRST.indexOf(a.state) - WORST_FIRST.indexOf(b.state)), more }
  }, ({ all, more }) => [
    h('div', { class: 'toolbar' }, h('h1', null, 'Jobs'), h('span', { class: 'count' }, `${number(all.length)}${more ? '+' : ''}`)),
    scopeNote(),
    all.length === 0 && empty('No job is recorded.', 'Each start of holdfast run appears here, and so do the jobs of ShedLock.'),
    all.length > 0 && table('Jobs', ['Job', 'State', 'Recent runs', 'Last start', { text: 'Took', class: 'number' }, 'Result', 'Last success'],
      all.map(job => {
        const [run] = job.state === 'FAILED' ? job.runs : allRuns(job)
        return h('tr', { 'data-key': job.name },
          h('td', null, h('a', { class: 'name', href: jobLink(job.name), title: job.name }, h('bdi', null, visible(job.name)))),
          h('td', null, state(job)),
          h('td', null, strip(job)),
          h('td', null, run ? time(run.startWallTimeMs) : '–'),
          h('td', { class: 'number' }, run ? duration(run.durationMs) : '–'),
          h('td', null, run ? [resultText(run), h('small', null, ' ', host(run))] : '–'),
          h('td', null, job.lastSuccess ? time(job.lastSuccess.startWallTimeMs) : 'never'))
      })),
    more && h('button', { class: 'more', onclick: () => { pages++ } }, 'Show more'),
  ])
}

function oneJob(root, name) {
  return live(root, 1900, signal => get('/v1/job', { name }, { signal }), ({ job }) => [
    h('div', { class: 'toolbar' }, h('h1', { class: 'lock-name' }, h('bdi', null, visible(name))), job && state(job),
      h('div', { class: 'choice' }, h('a', { href: lockLink(name) }, 'Its lock'),
        job && may('ACQUIRE', name) && h('button', { onclick: () => forget(name) }, 'Forget…'))),
    !job && empty('No job with this name is recorded.'),
    job && h('p', { class: 'summary' }, summary(job)),
    job && allRuns(job).length > 0 && [
      h('h2', null, 'Runs'), strip(job),
      table('Runs', ['Start', { text: 'Took', class: 'number' }, 'Result', 'Host', 'Token'], allRuns(job).map(run => h('tr', null,
        h('td', null, time(run.startWallTimeMs)),
        h('td', { class: 'number' }, duration(run.durationMs)),
        h('td', { class: levelOf(run) }, resultText(run)),
        h('td', null, host(run)),
        h('td', { class: 'code' }, Number(run.token) ? run.token : '–')))),
    ],
  ])
}

const summary = ({ lastSuccess, expectedEveryMs, isOverdue, dueWallTimeMs, skipped, withoutLock }) => [
  lastSuccess ? [`Last success at ${time(lastSuccess.startWallTimeMs)} on `, host(lastSuccess), '. '] : 'It has never succeeded. ',
  Number(expectedEveryMs) > 0 && `It must succeed every ${duration(expectedEveryMs)}, and is overdue ${isOverdue ? 'since' : 'from'} ${time(dueWallTimeMs)}. `,
  `Other starts: ${number(skipped)} skipped, ${number(withoutLock)} without the lock.`,
]

function forget(name) {
  confirm({
    title: `Forget ${visible(name)}?`,
    risk: 'Its runs are deleted, and nothing reports any more that it has failed or is overdue. Its next start creates a new record.',
    button: 'Forget the job',
    run: async () => {
      await post('/v1/job/forget', { name })
      location.hash = '#/jobs'
      return `${visible(name)} is forgotten.`
    },
  })
}
