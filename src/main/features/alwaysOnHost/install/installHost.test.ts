// @module-tag linux
import { symlinkSync } from 'node:fs'
import { expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { createInstalledServer } from '#testing/alwaysOnHost/installedServer.ts'
import { runTask } from '#testing/alwaysOnHost/runTask.ts'
import type { SandboxHost } from '#testing/docker/sandboxHost.ts'
import { stub } from '#testing/stub.ts'
import { DATA_DIR, RETIRED_DATA_DIR, UNIT_FILE } from '#core/platform/servicePaths.ts'
import * as activation from './activateBuild.ts'
import { createInstallTask } from './installHost.ts'
import * as nodeRuntime from './nodeRuntime.ts'
import * as runningService from './runningService.ts'
import * as upload from './uploadBuild.ts'

const deps = { version: '1.2.3', build: { id: 'new', outDir: '' } }

// The steps have their own tests.
async function setUp(running: { version: string; build: string } | null = null) {
  const server = await createInstalledServer()
  const calls: string[] = []
  const record = (name: string) => async () => void calls.push(name)
  vi.spyOn(runningService, 'askService').mockResolvedValue(running)
  vi.spyOn(runningService, 'waitForOperations').mockImplementation(record('waitForOperations'))
  vi.spyOn(activation, 'waitForActivation').mockImplementation(record('waitForActivation'))
  vi.spyOn(nodeRuntime, 'uploadNode').mockImplementation(record('uploadNode'))
  vi.spyOn(upload, 'uploadBuild').mockImplementation(record('uploadBuild'))
  vi.spyOn(activation, 'activateBuild').mockImplementation(record('activateBuild'))
  const update = () => runTask(createInstallTask(server, stub(deps), 'server', record('connect')))
  return { server, calls, update }
}

it('replaces a Node.js with another checksum, and switches builds only when nothing is running', async () => {
  const { server, calls, update } = await setUp({ version: '1.2.3', build: 'old' })
  server.write({ [nodeRuntime.NODE_PATH]: 'tampered' })
  await update()
  expect(calls.join(' ')).toBe(
    'waitForActivation uploadNode uploadBuild waitForOperations activateBuild connect',
  )
})

it('does not replace the files of the running build', async () => {
  const { calls, update } = await setUp({ version: '1.2.3', build: 'new' })
  await update()
  expect(calls).toEqual(['waitForActivation', 'connect'])
})

it('refuses a downgrade', async () => {
  const { update } = await setUp({ version: '1.10.0', build: 'newer' })
  await expect(update()).rejects.toMatchObject({ code: 'host.otherVersion' })
})

const prohibited = new AppError('port.closed', '', { cause: Object.assign(new Error(), { reason: 1 }) })

it.each<[string, (server: SandboxHost) => unknown]>([
  ['but this server is other', (server) => server.setProgram('uname', 'echo other')],
  [
    'uninstall on server is not finished',
    (server) => server.run(`rm ${UNIT_FILE}; mv ${DATA_DIR} ${RETIRED_DATA_DIR}`),
  ],
  ['custom unit or data folder', (server) => server.setProgram('mountpoint', '')],
  [
    'custom unit or data',
    ({ root, remove }) => (remove(DATA_DIR), symlinkSync(`${root}/root`, root + DATA_DIR)),
  ],
  ['custom unit', (server) => server.run(`sed -i 's/^User=.*/User=a;id/' ${UNIT_FILE}`)],
  ['lacks sha256sum', (server) => server.remove('/bin/sha256sum')],
  ['MB free', (server) => server.setProgram('du', 'echo 9000000')],
  ['port forwarding', (server) => Object.assign(server, { connect: () => Promise.reject(prohibited) })],
])('changes nothing on a server that fails with “%s”', async (message, prepare) => {
  const { server, calls, update } = await setUp()
  prepare(server)
  await expect(update()).rejects.toThrow(message)
  expect(calls).toEqual(['waitForActivation'])
})
