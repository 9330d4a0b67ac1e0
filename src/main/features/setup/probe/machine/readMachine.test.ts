// What is read of a machine: its clock beside ours; as root where sudo asks and the password is known, and whose login it is all the same.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { AppError } from '../../../../../shared/errors.ts'
import type { Finding } from '../../../../../shared/model/setup.ts'
import { fakeHost } from '../../../../../testing/docker/fakeHost.ts'
import { seenOn } from '../../../../../testing/setup/seenFixture.ts'
import { findingsOf, readMachine } from './lookAtMachine.ts'
import type { Reading } from './reading.ts'

const { signal } = new AbortController()
const said = readFileSync(
  join(import.meta.dirname, '../../../../../testing/data/machines/rocky9.txt'),
  'utf8',
)

/** @param asRoot what it says to root, or why there is none */
async function read(asRoot: string | AppError): Promise<Reading> {
  const host = fakeHost({
    run: (_, isRoot) => {
      if (!isRoot) return { stdout: said }
      if (asRoot instanceof AppError) throw asRoot
      return { stdout: asRoot }
    },
  })
  return readMachine(await host.shell(signal), Date.now, signal)
}
const findings = (reading: Reading): Finding[] => findingsOf({ ...seenOn('rocky9'), reading })
const root = (reading: Reading) => findings(reading).find(({ about }) => about === 'root')

it('With the password it is read as root, under the name of the login, and remedies can be run', async () => {
  const toRoot = said
    .replace(/^login .*$/m, 'login root')
    .replace(/^root .*$/m, 'root root')
    .replace(/^filter .*$/m, 'filter readable')
  const reading = await read(toRoot)
  expect(reading.facts).toMatchObject({ login: 'cloud', root: 'sudo', firewall: 'none' })
  expect(root(reading)).toMatchObject({ severity: 'fine', text: 'cloud may use sudo with its password' })
  const docker = findings(reading).find(({ about }) => about === 'docker')
  expect(docker?.remedies[0]).toMatchObject({ runnable: true })
})

it('Without it, or with a wrong one, the finding says so, and that a password would do', async () => {
  const refusal = (words: string) => new AppError('host.rootNeeded', 'No.', { details: { said: words } })
  expect(root(await read(refusal('sudo: a password is required')))).toMatchObject({
    text: 'cloud cannot become root: sudo asks for a password',
    error: { code: 'host.rootNeeded', details: { sudo: 'missing' } },
  })
  expect(root(await read(refusal('Sorry, try again.')))).toMatchObject({
    text: 'cloud cannot become root: sudo did not take the password',
    error: { details: { sudo: 'refused' } },
  })
  expect(root(await read(refusal('cloud is not in the sudoers file.')))).toMatchObject({
    text: 'cloud cannot become root: sudo refuses it',
    error: null,
  })
})

it('The clock is compared with ours half-way between the question and the answer', async () => {
  const at = 1_700_000_000_000
  const host = fakeHost({ run: () => ({ stdout: `time ${at + 5000}000000\n` }) })
  const times = [at, at + 200]
  const { facts } = await readMachine(await host.shell(signal), () => times.shift() ?? expect.fail(), signal)
  expect(facts.clockOffsetMs).toBe(4900)
})
