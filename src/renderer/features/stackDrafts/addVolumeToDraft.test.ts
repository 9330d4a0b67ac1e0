import { expect, it } from 'vitest'
import { source } from '#testing/stacks/stackFixtures.ts'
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

const mountInWeb = (text: string) =>
  sourceWithVolume(source(text), share('team', ''), { service: 'web', target: '/data' })

it.each([
  'services:\n  web: &web # note\n    image: a\n',
  'services:\n  web:\n    volumes: &mounts\n      - a:/a\n',
  'x-base: &base { image: a }\nservices:\n  web:\n    <<: *base\n',
])('adds the mount to %j', (text) => {
  expect(mountInWeb(text).files[0]?.text).toContain('\n      - team:/data\n')
})

it.each(['a:/data', '"./a:/data/:ro"', '/data', '{ type: tmpfs, target: /data }'])(
  'refuses the path of the mount %s',
  (mount) => {
    expect(() => mountInWeb(`services:\n  web:\n    volumes: [${mount}]\n`)).toThrow('already has a mount')
  },
)

it('adds the mount to an inline service', () => {
  const { files } = mountInWeb('services:\n  web: &web { image: a }\n')
  expect(files[0]?.text).toContain('web: &web { image: a, volumes: ["team:/data"] }\n')
})

it.each([
  'x-base: &base { image: a }\nservices:\n  web: *base\n',
  'x-mounts: &mounts [a:/a]\nservices:\n  web:\n    volumes: *mounts\n',
  'x-base: &base { volumes: [a:/a] }\nservices:\n  web:\n    <<: *base\n',
  'services:\n  web:\n    <<: *missing\n',
  'services:\n  web: &web\n    image: a\n  worker:\n    <<: *web\n',
  'services:\n  web:\n    volumes: &mounts\n      - a:/a\n  worker:\n    volumes: *mounts\n',
])('reports that the mount cannot be added to %j', (text) => {
  expect(() => mountInWeb(text)).toThrow(/cannot be added to .* automatically/)
})
