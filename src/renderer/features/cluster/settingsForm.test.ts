// The form of the swarm's settings: units, what is refused at which field, and what was touched.
import { describe, expect, it } from 'vitest'
import { settings } from '../../../testing/renderer/clusterFixtures.ts'
import {
  changedSettings,
  emptyCa,
  lifeUnitOf,
  readSettings,
  rebaseSettings,
  settingsFormOf,
} from './settingsForm.ts'

const from = settings()

describe('what is typed', () => {
  it('reads as the settings it came from, untouched', () => {
    const read = readSettings(settingsFormOf(from), from)
    expect(read.data && changedSettings(read.data, from)).toEqual([])
  })

  it('counts the life of certificates in the largest unit that holds it whole', () => {
    expect([90 * 86_400, 36 * 3600, 5400].map(lifeUnitOf)).toEqual(['days', 'hours', 'minutes'])
    const form = { ...settingsFormOf(from), certificateLife: '36', lifeUnit: 'hours' as const }
    expect(readSettings(form, from)).toEqual({ data: settings({ certificateSeconds: 129_600 }) })
  })

  it.each([
    ['certificateLife', '30', 'certificateSeconds', 'At least one hour.'],
    ['certificateLife', '', 'certificateSeconds', 'Enter a number.'],
    ['snapshotInterval', '0', 'snapshotInterval', 'At least 1.'],
    ['snapshotInterval', '1.5', 'snapshotInterval', 'A whole number.'],
    ['taskHistory', '-2', 'taskHistory', 'At least 0, or -1 for all.'],
    ['heartbeatSeconds', 'x', 'heartbeatSeconds', 'Enter a number.'],
  ])('refuses %s %j at its field', (field, typed, path, reason) => {
    const form = {
      ...settingsFormOf(from),
      lifeUnit: 'minutes' as const,
      certificateLife: 120,
      [field]: typed,
    }
    expect(readSettings(form, from)).toEqual({ errors: { [path]: reason } })
  })

  it('refuses an external CA without https at its own line', () => {
    const form = {
      ...settingsFormOf(from),
      externalCas: [
        { ...emptyCa(), url: ' https://ca.example.com ' },
        { ...emptyCa(), url: 'http://ca.example.com' },
      ],
    }
    expect(readSettings(form, from)).toEqual({
      errors: Object.fromEntries(
        ['externalCas', 'externalCas.1', 'externalCas.1.url'].map((path) => [
          path,
          'An external CA is reached with https://.',
        ]),
      ),
    })
  })

  it('leaves an external CA as it was where only the white space at its ends differs', () => {
    const withCa = settings({
      externalCas: [{ protocol: 'cfssl', url: 'https://ca.example.com', caCert: 'PEM\n' }],
    })
    const read = readSettings(settingsFormOf(withCa), withCa)
    expect(read.data).toEqual(withCa)
  })
})

describe('a change made meanwhile by somebody else', () => {
  it('stays, with what was touched here on top', () => {
    const wanted = settings({ taskHistory: 2 })
    const latest = settings({ heartbeatSeconds: 9, taskHistory: 7 })
    expect(rebaseSettings(wanted, from, latest)).toEqual(settings({ heartbeatSeconds: 9, taskHistory: 2 }))
  })
})
