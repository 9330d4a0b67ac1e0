import { describe, expect, it } from 'vitest'
import type { StackSource } from '../../../shared/model/stack.ts'
import { loadStack } from '../../core/compose/loadStack.ts'
import { withEarlierVariables, refuseLost, withOrigin, type KeptDeploys } from './earlierVariables.ts'
import { revisionFixture } from '../../../testing/stacks/revisionFixture.ts'

const kept = (values: Readonly<Record<string, string>> | null) => ({
  revisions: {
    get: (id: string) => (id === 'r3' ? revisionFixture(3, { variables: ['TAG', 'DB_PASSWORD'] }) : null),
  },
  variables: { kept: () => values },
})
const text = "version: '3.8'\nservices: { web: { image: 'web:${TAG:-latest}', command: '${DB_PASSWORD}' } }\n"
const source = (env: StackSource['env'] = {}): StackSource => ({
  files: [{ path: 's.yml', text, encoding: 'utf8' }],
  compose: ['s.yml'],
  env,
  profiles: [],
  variablesOf: 'r3',
})

/** Runs the same steps as planning. */
function planned(given: StackSource, known: KeptDeploys): StackSource {
  const whole = withEarlierVariables(given, known)
  const { file, check } = loadStack(whole.source)
  if (whole.lost !== null) refuseLost(whole.lost, file?.read.variables ?? new Set(), check)
  return whole.source
}

describe('files opened from a revision', () => {
  const then = kept({ TAG: '2.14', DB_PASSWORD: 'hush' })

  it('inherit its variables', () => {
    expect(loadStack(withEarlierVariables(source(), then).source).file?.services[0]?.image).toBe('web:2.14')
    expect(loadStack(withEarlierVariables(source({ TAG: '3' }), then).source).file?.services[0]?.image).toBe(
      'web:3',
    )
    expect(withEarlierVariables(source(), then).source).not.toHaveProperty('variablesOf')
  })

  it('do not inherit variables that were added to .env or discarded', () => {
    const withFile = {
      ...source(),
      files: [...source().files, { path: '.env', text: 'DB_PASSWORD=new', encoding: 'utf8' as const }],
    }
    expect(withEarlierVariables(withFile, then).source.env).toEqual({ TAG: '2.14' })
    expect(withEarlierVariables({ ...source(), withoutVariables: ['DB_PASSWORD'] }, then).source.env).toEqual(
      {
        TAG: '2.14',
      },
    )
  })

  it('report the origin of each value and hide possible secrets', () => {
    const given = source({ TAG: '3' })
    const { variables } = withOrigin(loadStack(withEarlierVariables(given, then).source).check, given)
    expect(variables.map(({ name, from, value }) => [name, from, value])).toEqual([
      ['TAG', 'given', '3'],
      ['DB_PASSWORD', 'revision', null],
    ])
  })

  it('cannot be planned until lost variables are entered again', () => {
    const lost = kept(null)
    expect(() => planned(source({ TAG: '3' }), lost)).toThrow(
      'The variables of revision 3 are no longer available: DB_PASSWORD.',
    )
    expect(planned(source({ TAG: '3', DB_PASSWORD: 'new' }), lost).env).toEqual({
      TAG: '3',
      DB_PASSWORD: 'new',
    })
    expect(withEarlierVariables(source(), lost).source.env).toEqual({})
  })

  it('can be planned if they no longer use the lost variables', () => {
    const [file] = source().files
    const files = [{ ...file!, text: text.replace('${DB_PASSWORD}', 'serve') }]
    expect(planned({ ...source({ TAG: '3' }), files }, kept(null)).env).toEqual({ TAG: '3' })
  })

  it('cannot be planned with an unset variable if the revision was deleted', () => {
    const orphan = (env: StackSource['env']) => ({ ...source(env), variablesOf: 'r1' })
    expect(() => planned(orphan({ TAG: '3' }), then)).toThrow(
      'The variables of the original deploy are no longer available: DB_PASSWORD.',
    )
    expect(planned(orphan({ DB_PASSWORD: 'new' }), then).env).toEqual({ DB_PASSWORD: 'new' })
  })
})
