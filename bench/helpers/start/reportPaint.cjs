// Loaded into Electron with -r. Prints when the first window has displayed its content, in milliseconds since 1970. A debugger
// connection would slow the start down, so the page reports Chromium's own presentation time.
const { app } = require('electron')

/**
 * Runs in the page.
 * @param {string[]} panels the titles of Overview's panels that must have rows
 */
async function waitForPaint(panels) {
  /** @returns {Promise<number>} */
  const timeOf = (type, name) =>
    new Promise((resolve) => {
      new PerformanceObserver((list) => {
        const [entry] = list.getEntriesByName(name)
        if (entry !== undefined) resolve(performance.timeOrigin + entry.startTime)
      }).observe({ type, buffered: true })
    })
  if (location.protocol === 'data:') return timeOf('paint', 'first-contentful-paint')

  const hasRows = (title) =>
    [...document.querySelectorAll('[data-page$="/overview"] section')].some(
      (panel) => panel.querySelector('h2')?.textContent === title && panel.querySelector('li') !== null,
    )
  const isComplete = () => panels.every(hasRows)
  await new Promise((resolve) => {
    const observer = new MutationObserver(check)
    function check() {
      if (!isComplete()) return
      observer.disconnect()
      resolve()
    }
    observer.observe(document, { childList: true, subtree: true })
    check()
  })
  // Chromium reports the time only for marked elements. This one is painted in the same frame as the rows, or later.
  document.body.insertAdjacentHTML('beforeend', '<p elementtiming style="position: fixed; top: 0">.</p>')
  return timeOf('element', 'text-paint')
}

// A real swarm may have no activity.
const panels = process.argv.includes('--demo') ? ['Nodes', 'Latest activity'] : ['Nodes']

app.once('browser-window-created', (_event, { webContents }) => {
  webContents.once('dom-ready', () => {
    webContents.mainFrame.executeJavaScript(`(${waitForPaint.toString()})(${JSON.stringify(panels)})`).then(
      (time) => console.log(`painted ${String(time)}`),
      (error) => console.error(error),
    )
  })
})
