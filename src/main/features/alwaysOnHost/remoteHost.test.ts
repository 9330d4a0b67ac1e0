import { expect, it } from 'vitest'
import { contract } from '#shared/contract/index.ts'
import { buildTypedClient } from '#shared/rpc/dispatch.ts'
import { firstOf } from '#shared/util/streams.ts'
import { withDeadline } from './remoteHost.ts'

const hang = (signal?: AbortSignal) =>
  new Promise<never>((_, reject) => {
    signal?.addEventListener('abort', () => reject(new Error('aborted')))
  })

it('times out calls and streams to an unresponsive host, and names the host', async () => {
  const silent = buildTypedClient(contract, {
    call: (_name, _method, _input, signal) => hang(signal),
    async *listen(_name, _method, _input, signal) {
      yield await hang(signal)
    },
  })
  const { client } = withDeadline(
    { name: 'node1', account: 'root', key: null, uiUrl: '', client: silent, close() {} },
    20,
  )
  const error = { code: 'rpc.disconnected', message: 'node1 did not respond within 0.02 s.' }
  await expect(client.app.info(undefined)).rejects.toMatchObject(error)
  await expect(firstOf(client.automation.watch({ connectionId: 'c' }))).rejects.toMatchObject(error)
})
