// Compares the merge result with golden.yaml. That file is the output of `docker stack config -c first.yml
// -c second.yml` in Docker CLI 28.2.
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

/**
 * Formats a service as the Docker CLI prints it. `env_file` is omitted, and so are port fields with the
 * value 0. Sizes and durations become strings.
 */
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

it.each(['networks', 'volumes'] as const)('%s in a later file replace earlier definitions', (name) => {
  expect(loaded.file?.[name]).toEqual(section(name))
})

it('secrets in a later file replace earlier definitions', () => {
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

it('does not require the file of a secret that a later file redefines', () => {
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

it('a bare variable name overrides an empty value but not a non-empty one', () => {
  const { file } = merged(
    textOf('    environment: {EMPTY: "", FULL: x}\n'),
    textOf('    environment: [EMPTY, FULL]\n'),
  )
  expect(file?.services[0]?.environment).toEqual({ EMPTY: null, FULL: 'x' })
})
