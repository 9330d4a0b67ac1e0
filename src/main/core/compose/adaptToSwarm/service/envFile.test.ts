// composeParity.test.ts compares the values with Compose. These tests cover earlier releases and the messages.
import { describe, expect, it } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { releasedRevision, translateFiles } from '#testing/compose/translatedProject.ts'
import { LITERAL_HEADER } from '#shared/compose/parseEnvStatement.ts'
import { loadStack } from '../../loadStack.ts'

const project = (text: string, rest = '') => ({
  'compose.yml': `services:\n  web: {image: a, env_file: web.env${rest}}`,
  'web.env': text,
})
const environmentOf = (source: StackSource) => loadStack(source).file?.services[0]?.environment

it('leaves the values out of the stack file, which the history shares', () => {
  const files = project('KEY="hunter2\\nhunter3"\nURL=db://${PASSWORD}@db\n')
  const { source, ...messages } = translateFiles(files, { env: { PASSWORD: 'hunter4' } })
  expect(source.files.map(({ path }) => path)).toEqual(['compose.yml', 'web.env'])
  expect(JSON.stringify([source.files[0], messages])).not.toContain('hunter')
  expect(loadStack(source).file?.read.variables).toContain('PASSWORD')
})

it('warns about an unset variable without its name, which may be part of a password', () => {
  const { problems, check } = loadStack(translateFiles(project('PASSWORD=abc$hunter2\nA="a" # b\n')).source)
  expect(problems).toMatchObject([{ code: 'compose.envSign', place: { file: 'web.env', line: 1 } }])
  expect(JSON.stringify([problems, check])).not.toContain('hunter2')
})

it('shares the copy of a raw file, and keeps a file that has its name', () => {
  const service = '{image: a, env_file: [{path: x.env, format: raw}]}'
  const files = {
    'compose.yml': `services: {a: ${service}, b: ${service}}`,
    'x.env': 'A="1"',
    'x.swarm.env': '',
  }
  const { source } = translateFiles(files)
  expect(source.files.map(({ path }) => path)).toEqual([...Object.keys(files), 'x.swarm2.env'])
  expect(loadStack(source).problems).toEqual([])
})

describe('after version 0.3', () => {
  it('loads its revision with the same values', () => {
    const files = project('A="a" # b\nB=$x\nC=\nD={{ print 1 }}\n')
    expect(environmentOf(releasedRevision(files, { C: 'shell' }))).toEqual({
      A: '"a" # b',
      B: '$x',
      C: 'shell',
      D: '{{ print 1 }}',
    })
  })

  it('reads its copy of an env file literally, if a merge keeps it', () => {
    const { source } = translateFiles(project(`${LITERAL_HEADER}\nA=a$b # "c"\n`))
    expect(environmentOf(source)).toEqual({ A: 'a$b # "c"' })
  })

  it('keeps a password with a dollar sign in all later deploys, until the user chooses otherwise', () => {
    const files = project('HOST=db\nPASSWORD=abc$def\nURL=$HOST/$NAME\n', ', environment: {NAME: shop}')
    const kept = { HOST: 'db', NAME: 'shop', PASSWORD: 'abc$def', URL: 'db/shop' }
    const first = translateFiles(files, { deployed: releasedRevision(files) }).source
    const second = translateFiles(files, { deployed: first }).source
    expect([first, second].map(environmentOf)).toEqual([kept, kept])

    const choices = { 'services.web.env_file.dollars.web.env': { way: 'compose' } }
    const cut = { ...kept, PASSWORD: 'abc' }
    expect(environmentOf(translateFiles(files, { deployed: second, choices }).source)).toEqual(cut)
    expect(environmentOf(translateFiles(files).source)).toEqual(cut)
  })

  it('asks nothing if Compose reads the same values', () => {
    const files = project("A=1\nB=$A\nC='$x'\nD=$$x\n")
    const { adaptations } = translateFiles(files, { deployed: releasedRevision(files) })
    expect(adaptations.filter(({ key }) => key === 'env_file')).toEqual([])
  })
})
