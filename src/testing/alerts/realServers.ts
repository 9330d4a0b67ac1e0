// Starts ntfy and Mailpit from conda-forge on loopback.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { obtainCondaPackage } from '../../../scripts/lab/condaForge.ts'
import { freePorts } from '../backups/s3Fixture.ts'
import { eventually } from '../lab/eventually.ts'

async function startServer(name: string, version: string, url: string, args: readonly string[]) {
  const folder = await obtainCondaPackage({ name, version, folder: 'bin' })
  const server = spawn(join(folder, name), args, { stdio: 'ignore' })
  const exited = once(server, 'exit')
  const stop = async (): Promise<void> => {
    server.kill('SIGKILL')
    await exited
  }
  await eventually(async () => void (await fetch(url)), 30_000).catch(async (error: unknown) => {
    await stop()
    throw error
  })
  return { url, stop }
}

export async function startNtfy(...flags: string[]) {
  const [port] = await freePorts(1)
  return startServer('ntfy', '2.21.0', `http://127.0.0.1:${port}`, [
    'serve',
    `--listen-http=127.0.0.1:${port}`,
    ...flags,
  ])
}

export async function startMailpit(...flags: string[]) {
  const [httpPort, port = 0] = await freePorts(2)
  const server = await startServer('mailpit', '1.30.1', `http://127.0.0.1:${httpPort}`, [
    `--listen=127.0.0.1:${httpPort}`,
    `--smtp=127.0.0.1:${port}`,
    '--disable-version-check',
    '--smtp-disable-rdns',
    ...flags,
  ])
  return { ...server, port }
}
