// Lets Back and Forward return to the same position in a view, although the view loads its rows later.

const RESTORE_MS = 10_000

const positions = new Map()
let entry
let restoring = 0

const scroller = () => document.querySelector('.table.tall') ?? document.querySelector('main')

/** Must run when the address has changed, while the page still shows the previous view. */
export function changeEntry() {
  positions.set(entry, scroller().scrollTop)
  clearInterval(restoring)
  if (!history.state) history.replaceState({ entry: Math.random() }, '')
  entry = history.state.entry
  const top = positions.get(entry)
  const end = performance.now() + RESTORE_MS
  restoring = top && setInterval(() => {
    scroller().scrollTop = top
    if (scroller().scrollTop >= top - 1 || performance.now() > end) clearInterval(restoring)
  }, 50)
}

for (const input of ['wheel', 'touchstart', 'keydown']) addEventListener(input, () => clearInterval(restoring), { passive: true })
