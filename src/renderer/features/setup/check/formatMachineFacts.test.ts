import { expect, it } from 'vitest'
import { facts } from '#testing/renderer/setupFixtures.ts'
import { formatResources, formatOs } from './formatMachineFacts.ts'

const os = (id: string, version: string, name = '') => facts({ os: { id, version, name, like: [] } })

it('uses a short name for known systems and the reported name for others', () => {
  expect(formatOs(os('debian', '12'))).toBe('Debian 12')
  expect(formatOs(os('debian', '', 'Debian GNU/Linux forky/sid'))).toBe('Debian')
  expect(formatOs(os('nixos', '25.11', 'NixOS 25.11'))).toBe('NixOS 25.11')
  expect(formatOs(os('void', ''))).toBe('void')
})

it('omits unknown values', () => {
  expect(formatResources(facts())).toBe('4 cores, 8 GiB, 71 GiB free')
  expect(formatResources(facts({ cpus: 1, memoryBytes: null, disk: null }))).toBe('1 core')
})
