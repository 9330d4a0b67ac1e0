// What a login asks is answered once with what the user gave, and never from what is kept.
import { expect, it } from 'vitest'
import type { OpenHost } from '../../core/hosts/host.ts'
import { MachineHosts } from './machineHosts.ts'

it('a one-time code answers one question of one login', async () => {
  const askers: Parameters<OpenHost>[2][] = []
  const open: OpenHost = (_endpoint, _secrets, asker) => {
    askers.push(asker)
    // Nothing runs there.
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion
    return { close: async () => {} } as ReturnType<OpenHost>
  }
  const way = { endpoint: { kind: 'local', socket: '/s' }, secrets: { hops: [] } } as const
  const hosts = new MachineHosts(
    open,
    () => way,
    () => false,
  )
  hosts.host('m1')
  expect(askers[0]?.()).toBeNull()
  hosts.answer('m1', '123456')
  hosts.host('m1')
  const ask = askers[1]?.()
  const question = { host: 'fra-1', title: '', prompts: [{ text: 'Code', echo: true }] }
  expect(await ask?.(question)).toEqual(['123456'])
  // It was wrong: the page asks again.
  await expect(ask?.(question)).rejects.toMatchObject({
    code: 'ssh.secretNeeded',
    details: { isQuestion: true, wrong: true },
  })
  expect(askers[1]?.()).toBeNull()
  await hosts.close()
})
