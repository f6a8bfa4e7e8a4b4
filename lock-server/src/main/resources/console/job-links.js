// Links to jobs, for the views of locks and the overview.

import { get } from './api.js'
import { h, number, visible } from './ui.js'

const NAMED = 5
const KEPT_MS = 3000

const words = constant => constant.toLowerCase().replace('_', ' ')

export const jobLink = name => `#/jobs?name=${encodeURIComponent(name)}`

export const resultText = ({ result, code }) =>
  ({ VANISHED: 'vanished host', FINISHED: 'unknown', RESTORED: 'unknown (restored)' })[result] ?? `${words(result)}${code ? ` ${code}` : ''}`

export const stateText = job => `${words(job.state)}${job.state === 'FAILED' && job.isOverdue ? ', overdue' : ''}`

/** The worst jobs that match a filter of the API. */
export const worstJobs = filter => get('/v1/jobs', { ...filter, worstFirst: true, pageSize: NAMED })

/** A note that links the jobs of an answer of `worstJobs`; nothing if there are none. */
export const jobsNote = (title, { jobs = [], total = 0 }, all = '#/jobs') => jobs.length > 0 && h('p', { class: 'note', 'data-key': 'jobs' },
  `${title}: `,
  jobs.map((job, i) => [i > 0 && ', ', h('a', { href: jobLink(job.name) }, h('bdi', null, visible(job.name))),
    ` (${stateText(job)}${job.state === 'FAILED' ? `: ${resultText(job.runs[0])}` : ''})`]),
  total > jobs.length && [', and ', h('a', { href: all }, `${number(total - jobs.length)} more`)])

/**
 * Returns a function that gives the note for a filter, for a view that draws itself often. It reads the jobs in the
 * background, so that they neither delay the view nor break it.
 */
export function relatedJobs(title, filter, all) {
  let found = {}
  let askedAt = -Infinity
  const note = () => {
    if (performance.now() - askedAt > KEPT_MS) {
      askedAt = performance.now()
      // Discard an answer without a total: it can come from a node of an older version, which ignores the filter.
      worstJobs(filter).then(it => { found = it.total ? it : {} }, () => { found = {} })
    }
    return jobsNote(title, found, all)
  }
  note()
  return note
}

export const jobsWith = text => relatedJobs('Jobs with this text', { contains: text }, `#/jobs?contains=${encodeURIComponent(text)}`)
