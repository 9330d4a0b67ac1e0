// Loaded into Electron's main process by desktopWindow.ts. Runs each line of stdin as a request, and prints the result.
const { createInterface } = require('node:readline')

async function respond({ call, script }) {
  const [window] = require('electron').BrowserWindow.getAllWindows()
  if (call !== undefined) Reflect.apply(window[call], window, [])
  return { value: await window.webContents.executeJavaScript(script) }
}

async function handle(line) {
  const response = await respond(JSON.parse(line)).catch((error) => ({ error: String(error) }))
  console.log(`response ${JSON.stringify(response)}`)
}

createInterface({ input: process.stdin }).on('line', (line) => void handle(line))
