// If the Compose file is in a subfolder, its paths are relative to that subfolder.
import { expect, it } from 'vitest'
import { adapt, sourceOf, stackOf, textOf } from '#testing/compose/swarmAdaptationFixture.ts'

/** The keys of `otherFiles` are paths relative to the project root. */
const adaptInSubfolder = (text: string, otherFiles: Readonly<Record<string, string>> = {}) =>
  adapt(sourceOf({ 'deploy/compose.yml': text, ...otherFiles }, ['deploy/compose.yml']))

it.each(['web.labels', './web.labels', '../deploy/${WHO:-web}.labels'])('finds the labels in %s', (path) => {
  const text = `services: { web: { image: web, label_file: "${path}" } }\n`
  const adapted = adaptInSubfolder(text, { 'deploy/web.labels': 'team=ops\n', 'web.labels': 'team=none\n' })
  expect(adapted.problems).toEqual([])
  expect(stackOf(adapted).services[0]?.labels).toEqual({ team: 'ops' })
})

it('finds mounted files in the same and parent folders', () => {
  const mounts = '["./a.conf:/a.conf", "./conf.d:/conf.d:ro", "../all/b.conf:/b.conf"]'
  const files = { 'deploy/a.conf': 'a', 'deploy/conf.d/c.conf': 'c', 'all/b.conf': 'b' }
  const { services, configs } = stackOf(
    adaptInSubfolder(`services: { web: { image: web, volumes: ${mounts} } }\n`, files),
  )
  expect(services[0]?.configs).toMatchObject([
    { source: 'a_conf', target: '/a.conf' },
    { source: 'conf_d_c_conf', target: '/conf.d/c.conf' },
    { source: 'all_b_conf', target: '/b.conf' },
  ])
  expect(configs).toMatchObject({
    a_conf: { file: './a.conf' },
    conf_d_c_conf: { file: './conf.d/c.conf' },
    all_b_conf: { file: '../all/b.conf' },
  })
})

it.each(['.', './', '../deploy'])('does not offer configs when %s mounts the whole project', (path) => {
  const text = `services: { web: { image: web, volumes: ["${path}:/src:ro"] } }\n`
  const [adaptation] = adaptInSubfolder(text, { 'deploy/.env': 'PASSWORD=x\n' }).adaptations
  expect(adaptation?.ways.map(({ id }) => id)).not.toContain('configs')
})

it('puts generated config and secret files next to the Compose file', () => {
  const text = `services: { web: { image: web, configs: [a], secrets: [b] } }
configs: { a: { content: x } }
secrets: { b: { environment: B } }
`
  const source = sourceOf({ 'deploy/compose.yml': text, 'deploy/.env': 'B="y"\n' }, ['deploy/compose.yml'])
  const adapted = adapt(source, { 'secrets.b.environment': { way: 'file' } })
  expect([textOf(adapted, 'deploy/configs/a'), textOf(adapted, 'deploy/secrets/b')]).toEqual(['x', 'y'])
  stackOf(adapted)
})
