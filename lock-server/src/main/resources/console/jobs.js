// Jobs: what has run where, with what result, and what has not.

import { may, scopeNote } from './access.js'
import { get, post } from './api.js'
import { jobLink, resultText, stateText } from './job-links.js'
import { confirm, duration, empty, h, live, lockLink, number, plural, table, time, update, visible } from './ui.js'

const PAGE_SIZE = 100
const MAX_PAGE_SIZE = 1000
const RUNS = 20
const LEVELS = { FAILED: 'bad', OVERDUE: 'warn', OK: 'good' }
const RUN_LEVELS = { RUNNING: 'now', SUCCESS: 'good', FINISHED: 'unknown', RESTORED: 'unknown' }
const LEGEND = { good: 'success', bad: 'failure, with a dot', now: 'running', unknown: 'unknown' }

const allRuns = job => [...job.running, ...job.runs]
const levelOf = run => RUN_LEVELS[run.result] ?? 'bad'
const host = run => h('bdi', null, visible(run.host))
const longestOf = runs => Math.max(1, ...runs.map(it => Number(it.durationMs)))
const runText = run => `${time(run.startWallTimeMs)}: ${resultText(run)}, ${duration(run.durationMs)}, ${visible(run.host)}`
const runsLabel = runs => `${plural(runs.length, 'run')}, ${runs.filter(it => levelOf(it) === 'bad').length} failed`

const state = job => h('span', { class: 'job-state' },
  h('span', { class: LEVELS[job.state] || 'quiet' }, stateText(job)),
  job.state === 'PAUSED' && h('small', null, ` until ${time(job.pausedUntilWallTimeMs)}`),
  job.state !== 'RUNNING' && job.running.length > 0 && h('small', null, ` running since ${time(job.running[0].startWallTimeMs)}`))

const scheduleText = job => visible([[job.schedule, job.zone].filter(Boolean).join(' '), Number(job.expectedEveryMs) > 0 && `every ${duration(job.expectedEveryMs)}`]
  .filter(Boolean).join(', '))

/** The latest runs, oldest first. The height of a bar is its duration, and a failure also has a mark above it. */
function strip(job) {
  const runs = allRuns(job).slice(0, RUNS).reverse()
  const longest = longestOf(runs)
  return h('svg', { class: 'strip', viewBox: `0 0 ${RUNS * 8} 26`, role: 'img', 'aria-label': runsLabel(runs) },
    runs.map((run, i) => {
      const x = (RUNS - runs.length + i) * 8
      const height = 4 + 16 * run.durationMs / longest
      return [
        h('rect', { class: levelOf(run), x, y: 26 - height, width: 7, height }, h('title', null, runText(run))),
        levelOf(run) === 'bad' && h('circle', { cx: x + 3.5, cy: 22 - height, r: 2 }),
      ]
    }))
}

/** The same runs with axes and a legend. */
function chart(job) {
  const runs = allRuns(job).slice(0, RUNS).reverse()
  const longest = longestOf(runs)
  const percent = value => `${value.toFixed(2)}%`
  const step = 100 / Math.max(runs.length, 8)
  return h('figure', { class: 'run-chart' },
    h('div', { class: 'durations' }, [longest, longest / 2, 0].map(it => h('span', null, duration(it)))),
    h('svg', { class: 'strip', role: 'img', 'aria-label': `${runsLabel(runs)}, the longest took ${duration(longest)}` },
      [10, 55, 99.5].map(y => h('line', { x2: '100%', y1: percent(y), y2: percent(y) })),
      runs.map((run, i) => {
        const height = Math.max(2, 90 * run.durationMs / longest)
        return [
          h('rect', { class: levelOf(run), x: percent(i * step), y: percent(100 - height), width: percent(step * 0.8), height: percent(height) },
            h('title', null, runText(run))),
          levelOf(run) === 'bad' && h('circle', { cx: percent((i + 0.4) * step), cy: percent(95 - height), r: 3 }),
        ]
      })),
    h('figcaption', null,
      h('span', null, `Duration of each run, from ${time(runs[0].startWallTimeMs)} to ${time(runs.at(-1).startWallTimeMs)}.`),
      Object.entries(LEGEND).map(([level, text]) => h('span', { class: 'key' },
        h('svg', { class: 'strip', viewBox: '0 0 1 1', 'aria-hidden': 'true' }, h('rect', { class: level, width: 1, height: 1 })), text))))
}

export const jobs = (root, { name, contains = '', rows }) => (name ? oneJob(root, name) : allJobs(root, contains, Number(rows) || PAGE_SIZE))

/** The filter and the number of rows are part of the address, so that Back returns to the same list. */
function allJobs(root, firstText, firstRows) {
  let contains = firstText
  let rows = firstRows
  let stop = () => {}
  let typing = 0
  const count = h('span', { class: 'count' })
  const list = h('div', { class: 'job-list' })
  const remember = () => history.replaceState(history.state, '', `#/jobs?${new URLSearchParams({ contains, rows })}`)
  const more = () => {
    rows += PAGE_SIZE
    remember()
  }
  const start = () => {
    stop()
    stop = live(list, 1900, signal => readJobs(contains, rows, signal), ({ all, total, hasMore }) => {
      update(count, number(total || all.length))
      return [
        scopeNote(),
        all.length === 0 && (contains
          ? empty(`No job has “${visible(contains)}” in its name.`)
          : empty('No job is recorded.', 'Each start of holdfast run appears here, and so do the jobs of ShedLock.')),
        all.length > 0 && table('Jobs', ['Job', 'State', 'Recent runs', 'Last start', 'Result', 'Last success', 'Next'], all.map(row)),
        hasMore && h('button', { class: 'more', onclick: more }, 'Show more'),
      ]
    })
  }
  const filter = ({ target }) => {
    clearTimeout(typing)
    typing = setTimeout(() => {
      [contains, rows] = [target.value.trim(), PAGE_SIZE]
      remember()
      start()
    }, 150)
  }
  root.replaceChildren(
    h('div', { class: 'toolbar' }, h('h1', null, 'Jobs'), count,
      h('input', { class: 'filter', type: 'search', value: contains, placeholder: 'Filter by name', 'aria-label': 'Filter jobs by name', oninput: filter })),
    list)
  start()
  return () => {
    clearTimeout(typing)
    stop()
  }
}

/**
 * Reads the jobs page by page, worst state first. A job whose state changes between two requests can appear on both
 * pages, so the jobs are collected by name.
 */
async function readJobs(contains, rows, signal) {
  const found = new Map()
  let page = { more: true, jobs: [] }
  while (page.more && found.size < rows) {
    const last = page.jobs.at(-1)
    page = await get('/v1/jobs', {
      contains: contains || undefined, worstFirst: true, after: last?.name, afterState: last?.state, pageSize: Math.min(rows - found.size, MAX_PAGE_SIZE), maxRuns: RUNS,
    }, { signal })
    for (const job of page.jobs) found.set(job.name, job)
  }
  return { all: [...found.values()], total: page.total, hasMore: page.more }
}

function row(job) {
  const [run] = job.state === 'FAILED' ? job.runs : allRuns(job)
  const next = Number(job.nextWallTimeMs)
  return h('tr', { 'data-key': job.name },
    h('td', null, h('a', { class: 'name', href: jobLink(job.name), title: job.name }, h('bdi', null, visible(job.name)))),
    h('td', null, state(job)),
    h('td', null, strip(job)),
    h('td', null, run ? [time(run.startWallTimeMs), h('small', null, ` took ${duration(run.durationMs)}`)] : '–'),
    h('td', null, run ? [resultText(run), h('small', { title: run.host }, ' ', host(run))] : '–'),
    h('td', null, job.lastSuccess ? time(job.lastSuccess.startWallTimeMs) : 'never'),
    h('td', null, next ? time(next) : Number(job.dueWallTimeMs) ? `by ${time(job.dueWallTimeMs)}` : '–', h('small', { title: scheduleText(job) }, ' ', scheduleText(job))))
}

function oneJob(root, name) {
  const canChange = job => job && may('ACQUIRE', name)
  return live(root, 1900, signal => get('/v1/job', { name }, { signal }), ({ job }) => [
    h('div', { class: 'toolbar' }, h('h1', { class: 'lock-name' }, h('bdi', null, visible(name))), job && state(job),
      h('div', { class: 'choice' }, h('a', { href: lockLink(job?.lock || name) }, 'Its lock'),
        // An overdue job cannot be acknowledged here. That needs its next scheduled time, which only the command
        // `holdfast jobs` can calculate.
        canChange(job) && job.state === 'FAILED' && !job.isOverdue && h('button', { onclick: () => acknowledge(name) }, 'Acknowledge…'),
        canChange(job) && h('button', { onclick: () => forget(job) }, 'Forget…'))),
    !job && empty('No job with this name is recorded.'),
    job && h('p', { class: 'summary' }, summary(job)),
    job?.errorOutput && [h('h2', null, 'Error output of the latest failed run'),
      h('pre', { class: 'output' }, job.errorOutput.split('\n').map(line => line.replace(/\S+/gu, visible)).join('\n'))],
    job && allRuns(job).length > 0 && [
      h('h2', null, 'Runs'), chart(job),
      table('Runs', ['Start', { text: 'Took', class: 'number' }, 'Result', 'Host', 'Token'], allRuns(job).map(run => h('tr', null,
        h('td', null, time(run.startWallTimeMs)),
        h('td', { class: 'number' }, duration(run.durationMs)),
        h('td', { class: levelOf(run) }, resultText(run)),
        h('td', null, host(run)),
        h('td', { class: 'code' }, Number(run.token) ? run.token : '–')))),
    ],
  ])
}

const summary = ({ lastSuccess, schedule, zone, nextWallTimeMs, expectedEveryMs, isOverdue, dueWallTimeMs, skipped, withoutLock }) => [
  lastSuccess ? [`Last success at ${time(lastSuccess.startWallTimeMs)} on `, host(lastSuccess), '. '] : 'It has never succeeded. ',
  schedule && ['Its schedule is ', h('bdi', { class: 'code' }, scheduleText({ schedule, zone })), '. '],
  Number(nextWallTimeMs) > 0 && `The first scheduled time without a run is ${time(nextWallTimeMs)}. `,
  Number(expectedEveryMs) > 0 && `It must succeed every ${duration(expectedEveryMs)}. `,
  Number(dueWallTimeMs) > 0 && `It is overdue ${isOverdue ? 'since' : 'from'} ${time(dueWallTimeMs)}. `,
  `Other starts: ${number(skipped)} skipped, ${number(withoutLock)} without the lock.`,
].filter(Boolean)

function acknowledge(name) {
  confirm({
    title: `Acknowledge the failure of ${visible(name)}?`,
    risk: 'Its alert ends until it fails again or becomes overdue. Its runs stay.',
    button: 'Acknowledge',
    run: async () => {
      const { isUnchanged } = await post('/v1/job/acknowledge', { name })
      return `${visible(name)} ${isUnchanged ? 'is no longer recorded' : 'is acknowledged'}.`
    },
  })
}

function forget({ name, running, schedule }) {
  confirm({
    title: `Forget ${visible(name)}?`,
    risk: ['Its runs are deleted, and nothing reports any more that it has failed or is overdue. ',
      schedule ? 'A late host can run its present period again. ' : '',
      running.length > 0 ? 'It is running now, so the end of that run creates a new record, with only the schedule of that run.' : 'Its next start creates a new record.'],
    button: 'Forget the job',
    run: async () => {
      const { isUnchanged } = await post('/v1/job/forget', { name })
      location.hash = '#/jobs'
      return `${visible(name)} ${isUnchanged ? 'was no longer recorded' : 'is forgotten'}.`
    },
  })
}
