import { expect, it } from 'vitest'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { stub } from '#testing/stub.ts'
import type { InspectedContainer } from './inspectProject.ts'
import { recoverVariables } from './recoverVariables.ts'

it.each([
  [
    'the files explain the values',
    ['A=$USER', 'B=${X:-1}', 'C=$PWD/$COMPOSE_PROJECT_NAME', 'D'],
    ['A=mia', 'B=1', 'C=/opt/blog/blog', 'D'],
    {},
  ],
  [
    'a shell set them',
    ['A=${X:?}', 'B=${Y:-1}', 'C'],
    ['A=a=$b', 'B=2', 'C=3'],
    { X: 'a=$b', Y: '2', C: '3' },
  ],
  ['one is part of a value', ['URL=db://$USER:${X}@db'], ['URL=db://mia:secret@db'], { X: 'secret' }],
  ['.env has changed', ['A=$USER'], ['A=tom'], { USER: 'tom' }],
  ['only one use has changed', ['A=$USER', 'B=$USER'], ['A=tom', 'B=mia'], {}],
  ['the uses disagree', ['A=$X', 'B=$X'], ['A=1', 'B=2'], {}],
  ['the text around one has changed', ['A=https://$USER'], ['A=http://mia'], {}],
])('recovers variables if %s', (_, environment, env, expected) => {
  const web = { environment, labels: { rule: 'Host(`$DOMAIN`)' } }
  const source = sourceOf({ 'compose.yml': JSON.stringify({ services: { web } }), '.env': 'USER=mia' })
  const containers = [
    stub<InspectedContainer>({ service: 'web', env, labels: { rule: 'Host(`blog.test`)' } }),
  ]
  expect(recoverVariables(source, stub({ name: 'blog', folder: '/opt/blog', containers }))).toEqual({
    ...expected,
    DOMAIN: 'blog.test',
  })
})
