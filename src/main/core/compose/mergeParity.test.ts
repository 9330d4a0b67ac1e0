// Two files, merged here and by `docker stack config -c first.yml -c second.yml` (28.2; golden.yaml is what it printed).
import { readFileSync } from 'node:fs'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { z } from 'zod'
import type { ComposeService } from './composeFile.ts'
import { loadStack } from './loadStack.ts'
import { corpusPath } from '../../../testing/compose/corpus/goldens.ts'

const read = (name: string): string => readFileSync(corpusPath('merged', name), 'utf8')

const loaded = loadStack({
  files: ['first.yml', 'second.yml'].map((path) => ({ path, text: read(path), encoding: 'utf8' })),
  compose: ['first.yml', 'second.yml'],
  env: {},
  profiles: [],
})
const record = z.record(z.string(), z.unknown())
const golden = z
  .object({ version: z.string() })
  .catchall(z.record(z.string(), record))
  .parse(parse(read('golden.yaml')))
const section = (name: 'services' | 'networks' | 'volumes') =>
  z.record(z.string(), record).parse(golden[name])

/** As the CLI prints it: zeros of short ports left out, sizes as text, durations in words, no env_file. */
function asPrinted(service: ComposeService): Record<string, unknown> {
  const { name: _name, ignored: _ignored, ...rest } = service
  const ports = service.ports?.map((port) =>
    Object.fromEntries(Object.entries(port).filter(([, value]) => value !== 0 && value !== '')),
  )
  const limits = service.deploy?.resources?.limits
  const seconds = (value: number | undefined) => (value === undefined ? undefined : `${value / 1e9}s`)
  const printed = {
    ...rest,
    ports,
    stop_grace_period: seconds(service.stop_grace_period),
    healthcheck: service.healthcheck && {
      ...service.healthcheck,
      interval: seconds(service.healthcheck.interval),
    },
    deploy: service.deploy && {
      ...service.deploy,
      update_config: service.deploy.update_config && {
        ...service.deploy.update_config,
        delay: seconds(service.deploy.update_config.delay),
      },
      resources: limits && { limits: { ...limits, memory: String(limits.memory) } },
    },
  }
  return record.parse(JSON.parse(JSON.stringify(printed)))
}

it.each(Object.keys(section('services')))('the service %s is merged as the CLI merges it', (name) => {
  const service = loaded.file?.services.find((each) => each.name === name)
  expect(service && asPrinted(service)).toEqual(section('services')[name])
})

it.each(['networks', 'volumes'] as const)(
  'of %s the later file’s takes the place of the earlier one’s',
  (name) => {
    expect(loaded.file?.[name]).toEqual(section(name))
  },
)

it('secrets of the later file take the place of the earlier ones', () => {
  const { s, t } = loaded.file?.secrets ?? {}
  expect(s).toEqual({ file: '/y', labels: { c: 'd' } })
  expect(t).toEqual({ external: true, name: 't' })
})

const textOf = (rest: string): string => `version: "3.8"\nservices:\n  web:\n    image: app:1\n${rest}`
const merged = (...texts: readonly string[]) =>
  loadStack({
    files: texts.map((text, index) => ({ path: `${index}.yml`, text, encoding: 'utf8' })),
    compose: texts.map((_, index) => `${index}.yml`),
    env: {},
    profiles: [],
  })

it('a secret that a later file gives anew needs no file that is there', () => {
  const { file, problems } = merged(
    textOf('secrets: {s: {file: ./gone}}\nconfigs: {c: {}}\n'),
    textOf('secrets: {s: {external: true}}\nconfigs: {c: {external: true}}\n'),
  )
  expect(problems).toEqual([])
  expect([file?.secrets['s'], file?.configs['c']]).toEqual([
    { external: true, name: 's' },
    { external: true, name: 'c' },
  ])
})

it('an empty variable gives way to one without a value, and one with a value does not', () => {
  const { file } = merged(
    textOf('    environment: {EMPTY: "", FULL: x}\n'),
    textOf('    environment: [EMPTY, FULL]\n'),
  )
  expect(file?.services[0]?.environment).toEqual({ EMPTY: null, FULL: 'x' })
})
