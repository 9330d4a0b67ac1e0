import { expect, it } from 'vitest'
import { findEndpoint } from './findEndpoint.ts'

it('asks for a user if the account’s name is not valid for SSH', async () => {
  const terminal = { homeDir: import.meta.dirname, env: { USER: 'José García' } }
  await expect(findEndpoint({ host: 'ssh://127.0.0.1' }, terminal)).rejects.toThrow('valid user name')
  expect(await findEndpoint({ host: 'ssh://ops@127.0.0.1' }, terminal)).toMatchObject({ user: 'ops' })
})
