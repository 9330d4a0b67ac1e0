import { expect, test } from 'vitest'
import type { StackSource } from '#shared/model/swarm/stack.ts'
import { sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { adaptStack } from './adaptToSwarm/adaptStack.ts'
import { stackRequests } from './buildDeployRequests.ts'
import { loadStack } from './loadStack.ts'

const toSource = (options: readonly string[]) =>
  sourceOf({ 'compose.yml': `services: { web: { image: web, security_opt: ${JSON.stringify(options)} } }` })

function load(source: StackSource) {
  const { file, problems } = loadStack(source)
  const [service] = stackRequests(file ?? expect.fail('The file is invalid.'), 'shop', '1.45').services
  return {
    isSet: JSON.stringify(service).includes('"NoNewPrivileges":true'),
    problems: problems.map(({ code }) => code),
  }
}

test.each([
  [['no-new-privileges:true'], true, 0],
  [['no-new-privileges=true'], true, 0],
  [['no-new-privileges'], true, 0],
  [['no-new-privileges:${HARDEN:-true}'], true, 0],
  [['no-new-privileges:false'], false, 0],
  [['seccomp:unconfined', 'no-new-privileges:true'], true, 1],
  [['seccomp:unconfined'], false, 1],
])('a project with %j', (options, isSet, warnings) => {
  const { source, adaptations } = adaptStack(toSource(options), { stack: 'shop' })
  expect(load(source)).toEqual({ isSet, problems: [] })
  expect(adaptations.filter(({ key }) => key === 'security_opt')).toHaveLength(warnings)
})

test('a plain stack file ignores the option with a warning, as docker stack deploy does', () => {
  expect(load(toSource(['no-new-privileges:true']))).toEqual({ isSet: false, problems: ['compose.ignored'] })
})
