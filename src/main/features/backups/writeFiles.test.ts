import { Readable } from 'node:stream'
import { inspect } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { fakeEngine } from '#testing/engine/fakeEngine.ts'
import { putFiles } from './writeFiles.ts'

it.each([
  [
    'Error processing tar file(exit status 1): write /volume/payroll.pdf: no space left on device',
    'no space left on device',
  ],
  [
    'failed to Lchown "/volume/payroll" for UID 33, GID 33: lchown /volume/payroll: operation not permitted',
    'operation not permitted',
  ],
  ['invalid hardlink "/volume/payroll" -> "../x"', 'status 500'],
])('reports an unpack error without file names: %s', async (message, reason) => {
  const fake = await fakeEngine(() => ({ status: 500, body: { message } }))
  onTestFinished(() => fake.close())
  const upload = { container: 'holder', path: '/', data: Readable.from([Buffer.from('tar')]) }
  const error = await putFiles(fake.engine, upload, new AbortController().signal).catch(
    (each: unknown) => each,
  )
  expect(error).toMatchObject({ message: `The backup’s files could not be unpacked: ${reason}.` })
  expect(inspect(error, { depth: null })).not.toContain('payroll')
})
