import { expect, it } from 'vitest'
import { loadInspection } from '#testing/setup/inspectionFixture.ts'
import { getExtraModulesCommand } from './kernelModules.ts'

it('offers the extra modules only before Ubuntu 25.10', () => {
  const { facts } = loadInspection('ubuntu2404').reading
  const getCommand = (version: string) => getExtraModulesCommand({ ...facts, os: { ...facts.os, version } })
  expect(getCommand('25.04')).toContain('linux-modules-extra')
  expect(getCommand('25.10')).toBeNull()
})
