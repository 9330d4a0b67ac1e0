import { expect, it } from 'vitest'
import type { OpenHost } from '#core/hosts/host.ts'
import { MachineHosts } from './serverConnections.ts'

it('uses a one-time code for only one login prompt', async () => {
  const promptHandlers: Parameters<OpenHost>[2][] = []
  const open: OpenHost = (_endpoint, _secrets, asker) => {
    promptHandlers.push(asker)
    // This test runs no commands on the host.
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    return { close: async () => {} } as ReturnType<OpenHost>
  }
  const route = { endpoint: { kind: 'local', socket: '/s' }, secrets: { hops: [] } } as const
  const hosts = new MachineHosts(
    open,
    () => route,
    () => false,
  )
  hosts.host('m1')
  expect(promptHandlers[0]?.()).toBeNull()
  hosts.answer('m1', '123456')
  hosts.host('m1')
  const ask = promptHandlers[1]?.()
  const question = { host: 'fra-1', title: '', prompts: [{ text: 'Code', echo: true }] }
  expect(await ask?.(question)).toEqual(['123456'])
  // A second prompt means that the code was wrong, so the page must ask for a new one.
  await expect(ask?.(question)).rejects.toMatchObject({
    code: 'ssh.secretNeeded',
    details: { isQuestion: true, wrong: true },
  })
  expect(promptHandlers[1]?.()).toBeNull()
  await hosts.close()
})
