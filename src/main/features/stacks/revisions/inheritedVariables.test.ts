import { describe, expect, it } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { loadStack } from '#core/compose/loadStack.ts'
import {
  withInheritedVariables,
  assertNoLostVariables,
  markInheritedVariables,
  type RevisionStores,
  hasAllValues,
} from './inheritedVariables.ts'
import { revisionFixture } from '#testing/stacks/revisionFixture.ts'

const createStores = (values: Readonly<Record<string, string>> | null) => ({
  revisions: {
    get: (id: string) => (id === 'r3' ? revisionFixture(3, { variables: ['TAG', 'DB_PASSWORD'] }) : null),
  },
  variables: { get: () => values, getKnown: () => values ?? {} },
})
const text = "version: '3.8'\nservices: { web: { image: 'web:${TAG:-latest}', command: '${DB_PASSWORD}' } }\n"
const source = (env: StackSource['env'] = {}): StackSource => ({
  files: [{ path: 's.yml', text, encoding: 'utf8' }],
  compose: ['s.yml'],
  env,
  profiles: [],
  variablesOf: 'r3',
})

/** Adds inherited variables and checks for lost values, in the same way as `planSource`. */
function resolveSource(input: StackSource, stores: RevisionStores): StackSource {
  const resolved = withInheritedVariables(input, stores)
  const { file, check } = loadStack(resolved.source)
  if (resolved.lost !== null) assertNoLostVariables(resolved.lost, file?.read.variables ?? new Set(), check)
  return resolved.source
}

describe('files opened from a revision', () => {
  const withValues = createStores({ TAG: '2.14', DB_PASSWORD: 'hush' })

  it('inherit its variables', () => {
    expect(loadStack(withInheritedVariables(source(), withValues).source).file?.services[0]?.image).toBe(
      'web:2.14',
    )
    expect(
      loadStack(withInheritedVariables(source({ TAG: '3' }), withValues).source).file?.services[0]?.image,
    ).toBe('web:3')
    expect(withInheritedVariables(source(), withValues).source).not.toHaveProperty('variablesOf')
  })

  it('do not inherit variables that were added to .env or discarded', () => {
    const withFile = {
      ...source(),
      files: [...source().files, { path: '.env', text: 'DB_PASSWORD=new', encoding: 'utf8' as const }],
    }
    expect(withInheritedVariables(withFile, withValues).source.env).toEqual({ TAG: '2.14' })
    expect(
      withInheritedVariables({ ...source(), withoutVariables: ['DB_PASSWORD'] }, withValues).source.env,
    ).toEqual({
      TAG: '2.14',
    })
  })

  it('report the origin of each value and hide possible secrets', () => {
    const input = source({ TAG: '3' })
    const { variables } = markInheritedVariables(
      loadStack(withInheritedVariables(input, withValues).source).check,
      input,
    )
    expect(variables.map(({ name, from, value }) => [name, from, value])).toEqual([
      ['TAG', 'given', '3'],
      ['DB_PASSWORD', 'revision', null],
    ])
  })

  it('cannot be planned until lost variables are entered again', () => {
    const lost = createStores(null)
    expect(() => resolveSource(source({ TAG: '3' }), lost)).toThrow(
      'These variables from revision 3 are no longer available: DB_PASSWORD.',
    )
    expect(resolveSource(source({ TAG: '3', DB_PASSWORD: 'new' }), lost).env).toEqual({
      TAG: '3',
      DB_PASSWORD: 'new',
    })
    expect(withInheritedVariables(source(), lost).source.env).toEqual({})
  })

  it('can be planned if they no longer use the lost variables', () => {
    const [file] = source().files
    const files = [{ ...file!, text: text.replace('${DB_PASSWORD}', 'serve') }]
    expect(resolveSource({ ...source({ TAG: '3' }), files }, createStores(null)).env).toEqual({ TAG: '3' })
  })

  it('cannot be planned with an unset variable if the revision was deleted', () => {
    const orphan = (env: StackSource['env']) => ({ ...source(env), variablesOf: 'r1' })
    expect(() => resolveSource(orphan({ TAG: '3' }), withValues)).toThrow(
      'These variables from the original deploy are no longer available: DB_PASSWORD.',
    )
    expect(resolveSource(orphan({ DB_PASSWORD: 'new' }), withValues).env).toEqual({ DB_PASSWORD: 'new' })
  })
})

it.each([
  ['/etc/localtime', { TAG: '1' }, true],
  ['/etc/localtime', {}, false],
  ['~/site', { TAG: '1' }, false],
  ['${HOME}/site', { TAG: '1' }, false],
])(
  'a pipeline’s revision that lists HOME, mounts %s and has %j is complete: %s',
  (path, shared: StackSource['env'], expected) => {
    const compose = `services: {web: {image: "web:\${TAG:-2}", volumes: ["${path}:/a"]}}`
    const stored = revisionFixture(3, {
      variables: ['HOME', 'TAG'],
      source: {
        ...source(),
        files: [{ path: 's.yml', text: compose, encoding: 'utf8' }],
        readsDotEnv: false,
        origin: { folder: '/build', home: '/home/ci' },
      },
    })
    const get = (_: string, names: readonly string[]) =>
      names.every((name) => name in shared) ? shared : null
    expect(hasAllValues(stored, { get, getKnown: () => shared })).toBe(expected)
  },
)

it.each([
  ['env_file: prod.env, container_name: "${LOST}"', true],
  ['env_file: prod.env, build: {context: ., args: {A: "${LOST}"}}', true],
  ['env_file: prod.env, environment: [LOST]', false],
  ['env_file: prod.env, environment: {A: "${LOST:+on}"}', false],
  ['env_file: prod.env, deploy: {replicas: "${LOST:-1}"}', false],
  ['env_file: prod.env, networks: ["${LOST:-default}"]', false],
  ['env_file: [{path: "${LOST}.env", required: false}]', false],
])('a pipeline’s revision with %s works without the value: %s', (fields, expected) => {
  const files = Object.entries({
    's.yml': `services: {web: {image: web, configs: [site], secrets: [key], ${fields}}}
configs: {site: {file: site.conf}}
secrets: {key: {file: key.txt}}`,
    'site.conf': 'listen 80',
    'prod.env': 'B=1',
  }).map(([path, content]) => ({ path, text: content, encoding: 'utf8' as const }))
  const stored = revisionFixture(3, {
    variables: ['LOST'],
    secretFiles: ['key.txt'],
    source: { ...source(), files, readsDotEnv: false },
  })
  expect(hasAllValues(stored, createStores(null).variables)).toBe(expected)
})
