// composeParity.test.ts compares the values with Compose. These tests cover what it cannot see.
import { expect, it } from 'vitest'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import { translateFiles } from '#testing/compose/translatedProject.ts'
import { loadStack } from '../../loadStack.ts'

it.each([
  ['entrypoint: []', [], 1],
  ['entrypoint: [], command: work', [''], 0],
])(
  'clears the entrypoint only if a command remains, and otherwise warns: %s',
  (keys, entrypoint, warnings) => {
    const { source } = translateFiles({ 'compose.yml': `services: {web: {image: a, ${keys}}}` })
    expect(loadStack(source).file?.services[0]?.entrypoint).toEqual(entrypoint)
    expect(readProjectRecord(source)?.notes).toHaveLength(warnings)
  },
)

it.each([
  ['DB_PASSWORD', 'secrets'],
  ['DB_HOST', 'configs'],
] as const)('stores a config that contains the shell’s %s in %s', (name, kind) => {
  const text = `services: {web: {image: a, configs: [site]}}\nconfigs: {site: {content: "a=$${name}"}}`
  const { file } = loadStack(translateFiles({ 'compose.yml': text }, { env: { [name]: 'hunter2' } }).source)
  expect(Buffer.from(file?.[kind]['site']?.data ?? []).toString()).toBe('a=hunter2')
  expect(Object.keys({ ...file?.secrets, ...file?.configs })).toEqual(['site'])
  expect(file?.read.byOthers.size).toBe(kind === 'configs' ? 1 : 0)
})

it('still refuses a secret that a service uses, if its file is missing', () => {
  const text = 'services: {web: {image: a, secrets: [{source: key}]}}\nsecrets: {key: {file: ./gone}}'
  expect(loadStack(translateFiles({ 'compose.yml': text }).source).problems).toMatchObject([
    { code: 'compose.fileMissing' },
  ])
})
