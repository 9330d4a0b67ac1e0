import { beforeAll, expect, it, vi } from 'vitest'
import { AppError } from '#shared/errors.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { startFastClock } from '#testing/fastClock.ts'
import { stub } from '#testing/stub.ts'
import { ScriptLines } from '#core/hosts/scriptOutputLines.ts'
import * as remoteHost from '../remoteHost.ts'
import type { Server } from './inspectServer.ts'
import { askService, waitForOperations } from './runningService.ts'

beforeAll(startFastClock)

const signal = new AbortController().signal
const server = stub<Server>({ host: fakeHost({}), lines: new ScriptLines('command node cli.js') })

it('waits until two checks in a row find no running operation', async () => {
  const states = ['running', 'converged', 'running', 'converged', 'converged', 'unread']
  async function* watch() {
    yield { operations: [{ state: states.shift(), title: 'Backup' }] }
  }
  vi.spyOn(remoteHost, 'connectRemoteHost').mockResolvedValue(
    stub({ client: { actions: { watch } }, close() {} }),
  )
  await waitForOperations(server, signal, () => {})
  expect(states).toEqual(['unread'])
})

it('does not take a lost connection for a stopped service', async () => {
  vi.spyOn(remoteHost, 'connectRemoteHost')
    .mockRejectedValueOnce(new AppError('port.closed', 'Closed.'))
    .mockRejectedValueOnce(new AppError('link.lost', 'Lost.'))
  expect(await askService(server, signal, async () => 'running')).toBeNull()
  await expect(askService(server, signal, async () => 'running')).rejects.toThrow('Lost.')
})
