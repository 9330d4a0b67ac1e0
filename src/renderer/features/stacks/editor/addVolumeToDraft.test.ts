import { expect, it } from 'vitest'
import { source } from '../../../../testing/renderer/stackFixtures.ts'
import { newDraftWithVolume, sourceWithVolume } from './addVolumeToDraft.ts'

const share = (name: string, password: string) => ({
  name,
  password,
  options: { type: 'cifs', device: `//files/${name}`, o: 'username=ann,password=x' },
})

it('gives a second share its own password variable', () => {
  const one = sourceWithVolume(source('services: { web: { image: a } }\n'), share('team', 'first'), null)
  const two = sourceWithVolume(one, share('old-data', 'second'), null)
  expect(one.env).toEqual({ SHARE_PASSWORD: 'first' })
  expect(two.env).toEqual({ SHARE_PASSWORD: 'first', SHARE_PASSWORD_OLD_DATA: 'second' })
  expect(two.files[0]?.text).toContain('password=${SHARE_PASSWORD}')
  expect(two.files[0]?.text).toContain('password=${SHARE_PASSWORD_OLD_DATA}')
})

it('escapes commas in a password for the mount options', () => {
  const { source } = newDraftWithVolume(share('team', 'a,ro%41 b"c'), '/data')
  expect(source.env).toEqual({ SHARE_PASSWORD: 'a,,ro%41 b"c' })
})
