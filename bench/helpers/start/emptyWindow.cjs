// The baseline of the start benchmark: the smallest Electron app with Swarmdeck's sandbox and window size.
const { app, BrowserWindow, session } = require('electron')

app.enableSandbox()
app.setPath('userData', process.argv[process.argv.indexOf('--data') + 1])
app.once('ready', () => {
  // Otherwise Chromium downloads a dictionary.
  session.defaultSession.setSpellCheckerLanguages([])
  const window = new BrowserWindow({ width: 1440, height: 900, webPreferences: { spellcheck: false } })
  void window.loadURL('data:text/html,Empty')
})
