// A changed spec restarts the services of deployed projects, so each difference in this record must be deliberate.
import { expect, it } from 'vitest'
import { sampleProjects } from '#testing/compose/sampleProjects.ts'
import {
  adaptAccepting,
  corpus,
  corpusNames,
  sourceOf,
  withSupportFiles,
} from '#testing/compose/swarmAdaptationFixture.ts'
import { stackRequests } from '../buildDeployRequests.ts'
import { loadStack } from '../loadStack.ts'

const sources = [
  ...sampleProjects.map(({ name, files }) => {
    const compose = Object.keys(files).filter((path) => /^(docker-)?compose(\.override)?\.ya?ml$/.test(path))
    return [name, sourceOf(files, compose)] as const
  }),
  ...corpusNames.map((name) => [name, withSupportFiles(corpus(name))] as const),
]

it('translates the sample projects to the recorded service specs', async () => {
  const lines = sources.flatMap(([name, source]) => {
    const { file, problems } = loadStack(adaptAccepting(source).source)
    if (file === null)
      return problems.flatMap(({ severity, code }) => (severity === 'error' ? `${name}: ${code}` : []))
    return stackRequests(file, 'shop', '1.45').services.map(({ spec }) => `${name}: ${JSON.stringify(spec)}`)
  })
  await expect(`${lines.toSorted().join('\n')}\n`).toMatchFileSnapshot('__snapshots__/serviceSpecs.txt')
})
