// A volume put into the files of a stack from Storage.
import { expect, it } from 'vitest'
import { source } from '../../../../testing/renderer/stackFixtures.ts'
import { newDraftWithVolume, sourceWithVolume } from './draftWithVolume.ts'

const share = (name: string, password: string) => ({
  name,
  password,
  options: { type: 'cifs', device: `//files/${name}`, o: 'username=ann,password=x' },
})

it('a second share has a variable of its own for its password', () => {
  const one = sourceWithVolume(source('services: { web: { image: a } }\n'), share('team', 'first'), null)
  const two = sourceWithVolume(one, share('old-data', 'second'), null)
  expect(one.env).toEqual({ SHARE_PASSWORD: 'first' })
  expect(two.env).toEqual({ SHARE_PASSWORD: 'first', SHARE_PASSWORD_OLD_DATA: 'second' })
  expect(two.files[0]?.text).toContain('password=${SHARE_PASSWORD}')
  expect(two.files[0]?.text).toContain('password=${SHARE_PASSWORD_OLD_DATA}')
})

it('doubles the commas of a password, as the mount options need it', () => {
  const { source } = newDraftWithVolume(share('team', 'a,ro%41 b"c'), '/data')
  expect(source.env).toEqual({ SHARE_PASSWORD: 'a,,ro%41 b"c' })
})
