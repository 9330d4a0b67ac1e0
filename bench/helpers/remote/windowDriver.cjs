// Loaded into Electron's main process by desktopWindow.ts. Runs each line of stdin as a request, and prints the result.
const { createInterface } = require('node:readline')

async function respond({ call, script }) {
  const [window] = require('electron').BrowserWindow.getAllWindows()
  if (call !== undefined) window[call]()
  return { value: await window.webContents.executeJavaScript(script) }
}

createInterface({ input: process.stdin }).on('line', async (line) => {
  const response = await respond(JSON.parse(line)).catch((error) => ({ error: String(error) }))
  console.log(`response ${JSON.stringify(response)}`)
})
