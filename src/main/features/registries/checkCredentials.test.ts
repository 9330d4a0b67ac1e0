import { expect, onTestFinished, test } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { checkCredentials } from './checkCredentials.ts'

test.each([
  ['x509: certificate signed by unknown authority', 'ca.crt'],
  ['connection refused', 'address'],
])('gives advice for “%s”', async (message, advice) => {
  const fake = await fakeEngine(() => ({ status: 500, body: { message } }))
  onTestFinished(() => fake.close())
  const credentials = { username: 'ci', password: 'secret', serveraddress: 'registry.test' }
  await expect(
    checkCredentials(fake.engine, 'registry.test', credentials, new AbortController().signal),
  ).rejects.toMatchObject({ hint: expect.stringContaining(advice) })
})
