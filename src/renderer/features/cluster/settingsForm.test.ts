import { describe, expect, it } from 'vitest'
import { settings } from '#testing/renderer/clusterFixtures.ts'
import {
  changedSettings,
  emptyCa,
  pickLifetimeUnit,
  readSettings,
  rebaseSettings,
  settingsFormOf,
} from './settingsForm.ts'

const from = settings()

describe('the settings form', () => {
  it('round-trips unchanged settings', () => {
    const result = readSettings(settingsFormOf(from), from)
    expect(result.data && changedSettings(result.data, from)).toEqual([])
  })

  it('shows the certificate lifetime in the largest whole unit', () => {
    expect([90 * 86_400, 36 * 3600, 5400].map(pickLifetimeUnit)).toEqual(['days', 'hours', 'minutes'])
    const form = { ...settingsFormOf(from), certificateLife: '36', lifeUnit: 'hours' as const }
    expect(readSettings(form, from)).toEqual({ data: settings({ certificateSeconds: 129_600 }) })
  })

  it.each([
    ['certificateLife', '30', 'certificateSeconds', 'Enter at least one hour.'],
    ['certificateLife', '', 'certificateSeconds', 'Enter a number.'],
    ['snapshotInterval', '0', 'snapshotInterval', 'Enter at least 1.'],
    ['snapshotInterval', '1.5', 'snapshotInterval', 'Enter a whole number.'],
    ['taskHistory', '-2', 'taskHistory', 'Enter 0 or more, or -1 to keep all.'],
    ['heartbeatSeconds', 'x', 'heartbeatSeconds', 'Enter a number.'],
  ])('rejects %s %j with a field error', (field, typed, path, reason) => {
    const form = {
      ...settingsFormOf(from),
      lifeUnit: 'minutes' as const,
      certificateLife: 120,
      [field]: typed,
    }
    expect(readSettings(form, from)).toEqual({ errors: { [path]: reason } })
  })

  it('shows an error in the row of an external CA whose URL is not HTTPS', () => {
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
          'The URL of an external CA must start with https://.',
        ]),
      ),
    })
  })

  it('ignores surrounding whitespace in an external CA', () => {
    const withCa = settings({
      externalCas: [{ protocol: 'cfssl', url: 'https://ca.example.com', caCert: 'PEM\n' }],
    })
    const result = readSettings(settingsFormOf(withCa), withCa)
    expect(result.data).toEqual(withCa)
  })
})

describe('a concurrent change', () => {
  it('is preserved when local edits are reapplied', () => {
    const edited = settings({ taskHistory: 2 })
    const latest = settings({ heartbeatSeconds: 9, taskHistory: 7 })
    expect(rebaseSettings(edited, from, latest)).toEqual(settings({ heartbeatSeconds: 9, taskHistory: 2 }))
  })
})
