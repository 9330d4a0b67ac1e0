import { expect, test } from 'vitest'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { adaptStack } from '../adaptStack.ts'

function listNotes(setting: string, way: string, upstream = 'app'): string {
  const text = `services:
  app: { image: app, ${setting} }
  vpn: { image: gluetun, environment: { UPSTREAM: ${upstream} } }
`
  const { source } = adaptStack(sourceOf({ 'compose.yml': text }), {
    stack: 'shop',
    choices: { 'services.app': { way } },
  })
  return JSON.stringify(readProjectRecord(source)?.notes)
}

test('an accepted loss of a shared network warns that the traffic takes another route', () => {
  expect(listNotes('network_mode: "service:vpn"', 'accept')).toContain('will not go through vpn')
  expect(listNotes('network_mode: "service:vpn"', 'omit')).not.toContain('traffic')
  expect(listNotes('pid: "service:vpn"', 'accept')).not.toContain('traffic')
})

test('an accepted loss of an address warns if another service still uses the address', () => {
  const setting = 'networks: { default: { ipv4_address: 172.28.0.2 } }'
  expect(listNotes(setting, 'accept', '172.28.0.2')).toContain('still used in vpn.environment.UPSTREAM')
  expect(listNotes(setting, 'accept')).not.toContain('still used')
})
