import { expect, it } from 'vitest'
import { setupContract } from '../../contract/setup.ts'
import { machineEndpoint, setupMachine, sharedLogin } from './setup.ts'

const shared = sharedLogin.parse({ user: 'deploy', port: 2222 })
const portOf = (overrides: object): number | null => {
  const endpoint = machineEndpoint(
    setupMachine.parse({ id: 'm1', way: { kind: 'shared', host: 'fra-1', ...overrides } }),
    shared,
  )
  return endpoint.kind === 'ssh' ? endpoint.port : null
}

it('uses the shared port unless the server has its own', () => {
  expect(portOf({})).toBe(2222)
  expect(portOf({ port: 22 })).toBe(22)
  expect(() => portOf({ port: 70_000 })).toThrow('The port must be between 1 and 65535.')
})

it('changing one choice does not add defaults for the others', () => {
  expect(setupContract.change.input.parse({ id: 's1', choices: { name: 'fra' } })).toEqual({
    id: 's1',
    choices: { name: 'fra' },
  })
})
