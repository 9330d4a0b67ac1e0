import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { AppError } from '#shared/errors.ts'
import type { MachineFinding } from '#shared/model/setup/setup.ts'
import { fakeHost } from '#testing/docker/fakeHost.ts'
import { loadInspection } from '#testing/setup/inspectionFixture.ts'
import { findingsOf, readMachine } from './inspectMachine.ts'
import type { MachineReading } from './inspectionResult.ts'

const { signal } = new AbortController()
const sampleOutput = readFileSync(
  join(import.meta.dirname, '../../../../../testing/data/machines/rocky9.txt'),
  'utf8',
)

/** @param asRoot the script's output when run as root, or the error that sudo fails with */
async function read(asRoot: string | AppError): Promise<MachineReading> {
  const host = fakeHost({
    run: (_, isRoot) => {
      if (!isRoot) return { stdout: sampleOutput }
      if (asRoot instanceof AppError) throw asRoot
      return { stdout: asRoot }
    },
  })
  return readMachine(await host.shell(signal), signal)
}
const findings = (reading: MachineReading): MachineFinding[] =>
  findingsOf({ ...loadInspection('rocky9'), reading })
const root = (reading: MachineReading) => findings(reading).find(({ about }) => about === 'root')

it('reads as root with the sudo password, keeps the user name and makes fixes runnable', async () => {
  const rootOutput = sampleOutput
    .replace(/^login .*$/m, 'login root')
    .replace(/^root .*$/m, 'root root')
    .replace(/^filter .*$/m, 'filter readable')
    .replace(/^docker .*podman.*$/im, '')
  const reading = await read(rootOutput)
  expect(reading.facts).toMatchObject({ login: 'cloud', root: 'sudo', firewall: 'none' })
  expect(root(reading)).toMatchObject({ severity: 'fine', text: 'cloud can use sudo with a password' })
  const docker = findings(reading).find(({ about }) => about === 'docker')
  expect(docker?.remedies[0]).toMatchObject({ runnable: true })
})

it('reports a missing or wrong sudo password', async () => {
  const sudoError = (output: string) => new AppError('host.rootNeeded', 'No.', { details: { said: output } })
  expect(root(await read(sudoError('sudo: a password is required')))).toMatchObject({
    text: 'cloud cannot become root: sudo requires a password',
    error: { code: 'host.rootNeeded', details: { sudo: 'missing' } },
  })
  expect(root(await read(sudoError('Sorry, try again.')))).toMatchObject({
    text: 'cloud cannot become root: sudo rejected the password',
    error: { details: { sudo: 'refused' } },
  })
  expect(root(await read(sudoError('cloud is not in the sudoers file.')))).toMatchObject({
    text: 'cloud cannot become root: sudo denied access',
    error: null,
  })
})

it('does not advise passwordless sudo if sudo requires a terminal', () => {
  const sudoError = 'sudo: sorry, you must have a tty to run sudo'
  expect(root({ ...loadInspection('rocky9').reading, sudoError })).toMatchObject({
    text: `cloud cannot become root: ${sudoError}`,
    remedies: [],
  })
})
