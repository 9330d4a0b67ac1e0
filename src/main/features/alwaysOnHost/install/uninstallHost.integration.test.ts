// @module-tag linux
import { renameSync, symlinkSync } from 'node:fs'
import { describe, expect, it, vi } from 'vitest'
import { createInstalledServer, SERVICE_KEY } from '#testing/alwaysOnHost/installedServer.ts'
import { runTask } from '#testing/alwaysOnHost/runTask.ts'
import { stub } from '#testing/stub.ts'
import { DATA_DIR, INSTALL_DIR, RETIRED_DATA_DIR, STATE_DIR, UNIT_FILE } from '#core/platform/servicePaths.ts'
import * as authorizeHost from '../authorizeHost.ts'
import * as transfer from './returnRules.ts'
import * as runningService from './runningService.ts'
import { createUninstallTask } from './uninstallHost.ts'

// returnRules.integration.test.ts covers the transfer itself.
async function setUp() {
  const server = await createInstalledServer()
  const localClient = { backups: { destinations: async () => [] } }
  const cluster = { id: 'local' }
  const spies = {
    match: vi
      .spyOn(transfer, 'matchClusters')
      .mockResolvedValue([{ sourceId: 'remote', local: stub(cluster) }]),
    returnRules: vi.spyOn(transfer, 'returnRules').mockImplementation(async () => {
      expect([UNIT_FILE, DATA_DIR, '/run/active'].filter(server.exists)).toEqual([])
      return { moved: 1, notes: [] }
    }),
    revokeKey: vi.spyOn(authorizeHost, 'revokeKey').mockResolvedValue([]),
    detach: vi.fn<() => void>(),
    abandonAll: vi.fn<() => void>(),
    closeCopy: vi.fn<() => void>(),
  }
  const deps = {
    localClient,
    detach: spies.detach,
    // An unreachable cluster must not block the uninstall.
    markers: { remove: () => Promise.reject(new Error('Offline.')) },
    handovers: spies,
    async openScratchApp(_: unknown, fill: (folder: string) => Promise<void>) {
      expect(server.exists('/run/active')).toBe(false)
      await fill(`${server.root}/root`)
      return { source: { localClient }, close: spies.closeCopy }
    },
  }
  return {
    ...spies,
    server,
    cluster,
    uninstall: (name = 'server', signal?: AbortSignal) =>
      runTask(createUninstallTask(server, name, stub(deps)), signal),
    isIntact: () => [UNIT_FILE, `${DATA_DIR}/swarmdeck.db`, '/run/active'].every(server.exists),
    keptDatabases: () => server.run(`cat ${STATE_DIR}/data-2*/swarmdeck.db`).stdout,
  }
}

it('returns the rules, revokes the key, removes the service and its credentials, and keeps the data', async () => {
  const { server, cluster, uninstall, keptDatabases, ...spies } = await setUp()
  spies.revokeKey.mockResolvedValue(['The key was not removed from node2.'])
  expect(JSON.stringify(await uninstall())).toContain('not removed from node2')
  expect(server.calls()).toContain('systemctl disable --quiet --now swarmdeck')
  expect(server.read('/root/swarmdeck.db-wal')).toBe('recent changes')
  expect(server.run('find /root -type f -perm /077').stdout).toBe('')
  for (const spy of [spies.returnRules, spies.abandonAll, spies.detach, spies.closeCopy])
    expect(spy).toHaveBeenCalledOnce()
  expect(spies.revokeKey.mock.calls[0]?.slice(0, 2)).toMatchObject([SERVICE_KEY, { clusters: [cluster] }])
  expect(server.calls().filter((call) => /^(chown|userdel)/.test(call))).toEqual([
    `chown -hR root:root ${STATE_DIR}`,
    'userdel swarmdeck',
  ])
  expect([INSTALL_DIR, `${STATE_DIR}/token`, `${STATE_DIR}/.ssh/id_ed25519`].filter(server.exists)).toEqual(
    [],
  )
  expect([keptDatabases(), server.exists(`${STATE_DIR}/key`)]).toEqual(['database', true])
  expect(server.run(`find ${STATE_DIR} -name rules-returned`).stdout).toBe('')
})

describe('leaves the service running', () => {
  it('on a server with another name', async () => {
    const { uninstall, isIntact } = await setUp()
    await expect(uninstall('other')).rejects.toThrow('but this server is server')
    expect(isIntact()).toBe(true)
  })

  it.each([
    [UNIT_FILE, 'User=ops\nExecStart=node cli.js serve --port 80 --data /srv', 'custom unit'],
    [`${STATE_DIR}/key`, 'damaged', 'valid key'],
  ])('if %s has unexpected content', async (path, content, message) => {
    const { server, uninstall, isIntact } = await setUp()
    server.write({ [path]: content })
    await expect(uninstall()).rejects.toThrow(message)
    expect(isIntact()).toBe(true)
  })

  it.each(['an operation has not finished', 'a rule cannot return'])('if %s', async (reason) => {
    const { uninstall, isIntact, match } = await setUp()
    const check = reason.includes('rule') ? match : vi.spyOn(runningService, 'waitForOperations')
    check.mockRejectedValue(new Error(reason))
    await expect(uninstall()).rejects.toThrow()
    expect(isIntact()).toBe(true)
  })

  it('if the user stops the uninstall during the checks', async () => {
    const { uninstall, isIntact, match } = await setUp()
    const stop = new AbortController()
    match.mockImplementation(async () => (stop.abort(), []))
    expect(await uninstall('server', stop.signal)).toMatchObject({ state: 'stopped' })
    expect(isIntact()).toBe(true)
  })
})

it('continues after failures, and returns the rules exactly once', async () => {
  const { server, uninstall, returnRules, detach, keptDatabases } = await setUp()
  returnRules.mockRejectedValueOnce(new Error('The disk is full.'))
  await expect(uninstall()).rejects.toThrow()
  expect(server.exists(RETIRED_DATA_DIR)).toBe(true)

  server.setProgram('chown', 'exit 1')
  await expect(uninstall()).rejects.toThrow('status 1')
  expect(server.calls()).not.toContain('userdel swarmdeck')
  expect(detach).not.toHaveBeenCalled()

  server.setProgram('chown', '')
  await uninstall()
  expect(returnRules).toHaveBeenCalledTimes(2)
  expect(keptDatabases()).toBe('database')
})

it('keeps the data of an unfinished earlier uninstall, and the keys in a linked folder', async () => {
  const { server, uninstall, returnRules, keptDatabases } = await setUp()
  server.write({
    [`${RETIRED_DATA_DIR}/swarmdeck.db`]: 'earlier ',
    [`${RETIRED_DATA_DIR}/rules-returned`]: '',
  })
  server.setProgram('date', 'echo >>/run/clock; echo 2$(grep -c "" /run/clock)')
  renameSync(`${server.root}${STATE_DIR}/.ssh`, `${server.root}/root/.ssh`)
  symlinkSync(`${server.root}/root/.ssh`, `${server.root}${STATE_DIR}/.ssh`)
  await uninstall()
  expect(returnRules).toHaveBeenCalledOnce()
  expect(keptDatabases()).toBe('earlier database')
  expect(server.exists('/root/.ssh/id_ed25519')).toBe(true)
})
