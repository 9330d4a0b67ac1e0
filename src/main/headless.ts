// The entry point of the browser host, which serves Swarmdeck over HTTP. It runs in plain Node.js without
// Electron. Use it for scripts, end-to-end tests and servers that have no display.
import '#core/platform/v8MemoryFlags.ts'
import { homedir } from 'node:os'
import { resolve } from 'node:path'
import { contract, type Handlers } from '#shared/contract/index.ts'
import { AppError } from '#shared/errors.ts'
import { localClient } from '#shared/rpc/localClient.ts'
import { errorMessage } from '#shared/util/errorMessage.ts'
import { createApp } from './app.ts'
import { defaultDataDir } from '#core/platform/dataDir.ts'
import type { SecretStore } from '#core/deps.ts'
import { exitOnSignals } from './server/exitOnSignals.ts'
import { readOptions, usage, type HeadlessOptions } from './server/serveOptions.ts'
import { openLog } from '#core/log.ts'
import { buildPortForwardCommand, openInBrowser } from '#core/platform/openInBrowser.ts'
import { osUser } from '#core/platform/osUser.ts'
import { readPrivateFile } from '#core/platform/privateFile.ts'
import { fetchThroughProxy } from '#core/platform/fetchThroughProxy.ts'
import { trustSystemCertificates } from '#core/platform/systemCertificates.ts'
import { sessionSecrets } from '#core/store/keychain.ts'
import { generateKey, keyFileSecrets } from '#core/store/keyFile.ts'
import { version } from '#core/version.ts'
import { loadAssets } from './server/assets.ts'
import { isLoopback } from './server/originChecks.ts'
import { startWebHost } from './server/webServer.ts'
import { formatReadyMessage, loadStartupToken, toSignInUrl } from './server/startupToken.ts'
import { readBuild } from '#core/platform/build.ts'
import { BUILD_DIR_PREFIX } from '#core/platform/servicePaths.ts'

async function main(): Promise<void> {
  const options = readOptionsOrPrintUsage()
  if (options === null) return
  const { env, platform } = process
  const dataDir = options.dataDir ?? defaultDataDir({ platform, homeDir: homedir(), env })
  const log = openLog(dataDir)
  // Log unhandled errors, such as a socket that closes twice, instead of exiting. A problem with one cluster
  // must not disconnect the others.
  process.on('unhandledRejection', (error) => log('error', 'Unhandled rejection', { error }))
  process.on('uncaughtException', (error) => log('error', 'Uncaught exception', { error }))

  const { token, tokenFile } = loadStartupToken(options, env)
  const secrets = openHostSecretStore(options)
  trustSystemCertificates()
  fetchThroughProxy(env)
  const user = osUser(env)
  const outDir = resolve(import.meta.dirname, '..')
  // A build that the desktop app installed is never replaced in place, so its pages need not stay in memory.
  const assets = loadAssets(resolve(outDir, 'renderer'), { lazy: outDir.startsWith(BUILD_DIR_PREFIX) })
  const app = await createApp({
    host: 'browser',
    version,
    build: readBuild(outDir),
    dataDir,
    worksInBackground: true,
    siteChecks: {},
    homeDir: homedir(),
    env,
    platform,
    user,
    secrets,
    log,
  })
  try {
    const startPage = options.demo ? { startPage: await openDemo(app.handlers, user) } : {}
    const { listen, port } = options
    const host = await startWebHost({
      handlers: app.handlers,
      people: app.people,
      receiveWebhook: app.receiveWebhook,
      assets,
      token,
      listen,
      port,
      user,
      log,
      ...startPage,
    })
    exitOnSignals({ app, server: host, log, print: console.error })
    warnIfInsecure(options.listen, token)
    log('info', 'The browser host is ready', { address: host.address, version })
    console.log(formatReadyMessage(host.address, { token, tokenFile }, process.stdout.isTTY))
    // Print the port forwarding hint only in a terminal, because scripts expect exactly one line of output.
    const forward =
      isLoopback(listen) && process.stdout.isTTY
        ? buildPortForwardCommand(new URL(host.address), { user, env, platform })
        : null
    if (forward !== null)
      console.log(
        `To open Swarmdeck from your own computer, first run this command on that computer:\n  ${forward}`,
      )
    if (options.open) openInBrowser(toSignInUrl(host.address, token))
  } catch (error) {
    await app.close()
    throw error
  }
}

function readOptionsOrPrintUsage(): HeadlessOptions | null {
  try {
    const options = readOptions(process.argv.slice(2))
    if (!options.help) return options
    console.log(usage)
    return null
  } catch (error) {
    const reason = error instanceof Error ? (error.message.split('. ')[0] ?? '').replace(/\.?$/, '.') : ''
    console.error(`swarmdeck: ${reason}\n${usage}`)
    process.exitCode = 2
    return null
  }
}

function openHostSecretStore({ keyFile }: HeadlessOptions): SecretStore {
  const file = { option: '--key-file', credential: 'swarmdeck.key', generate: generateKey }
  const stored = readPrivateFile(file, keyFile, process.env)
  if (stored === null)
    return sessionSecrets('This Swarmdeck server saves secrets only if it is started with --key-file FILE.')
  if (stored.isNew)
    console.error(
      `swarmdeck: created ${stored.path}. This key encrypts the passwords that you save from now on. Anyone who has both the key and the data folder can read those passwords.`,
    )
  try {
    return keyFileSecrets(stored.text)
  } catch (error) {
    throw new Error(`${stored.path} ${errorMessage(error)}.`, {
      cause: error,
    })
  }
}

function warnIfInsecure(listen: string, token: string): void {
  if (!isLoopback(listen)) {
    console.error(
      `swarmdeck: listening on ${listen}: anyone who can reach this port and has the token has root access to every connected cluster, and the traffic is not encrypted.`,
    )
  }
  if (token.length < 16)
    console.error('swarmdeck: the token is short enough to be guessed. Use at least 16 characters.')
}

/** Adds and connects the demo swarm. Returns the path of its overview page. */
async function openDemo(handlers: Handlers, user: string): Promise<string> {
  const { id } = await localClient(contract, handlers, { via: 'browser', user }).connections.openDemo(
    undefined,
  )
  return `/c/${encodeURIComponent(id)}/overview`
}

function describeStartupError(error: unknown): string {
  if (error instanceof AppError) return `${error.message} ${error.hint}`
  if (!(error instanceof Error)) return String(error)
  const code = 'code' in error ? error.code : undefined
  if (code === 'EADDRINUSE')
    return 'The port is already in use. Choose another with --port, or use --port 0 for any free port.'
  if (code === 'EADDRNOTAVAIL' || code === 'ENOTFOUND')
    return 'This computer does not have that IP address. Choose another with --listen.'
  if (code === 'EACCES' && 'syscall' in error && error.syscall === 'listen') {
    return 'This user is not allowed to listen on that port. Choose one above 1023 with --port.'
  }
  return error.message
}

main().catch((error: unknown) => {
  console.error(`swarmdeck: ${describeStartupError(error)}`)
  process.exit(1)
})
