import { expect, it } from 'vitest'
import { releasedRevision, translateFiles } from '#testing/compose/translatedProject.ts'
import { loadStack } from '../../loadStack.ts'

const ID = 'services.job.deploy.restart_policy'
const project = (keys = 'image: app', other = 'user: app') => ({
  'compose.yml': `services:\n  job: {${keys}}\n  web: {image: web, restart: always, ${other}}\nvolumes: {data: {}}`,
  'site.conf': 'fastcgi_pass php:9000;\n',
})
function policyOf(...args: Parameters<typeof translateFiles>) {
  const { file, problems } = loadStack(translateFiles(...args).source)
  return (
    (file?.services[0] ?? expect.fail(JSON.stringify(problems))).deploy?.restart_policy?.condition ?? 'any'
  )
}

it.each([
  ['image: job:1, healthcheck: {disable: true}', 'depends_on: [job]'],
  ['image: postgres, command: psql -f /seed.sql', 'command: [npm, run, job]'],
  ['image: app, environment: [URL=http://job]', 'environment: [URL=http://job-api:80, QUEUE=jobs]'],
])('runs a service once, and lists that choice: %s', (keys, other) => {
  const files = project(keys, other)
  expect(policyOf(files)).toBe('on-failure')
  expect(translateFiles(files).adaptations.find(({ id }) => id === ID)).toMatchObject({ effect: 'asked' })
  expect(policyOf(files, { choices: { [ID]: { way: 'keep' } } })).toBe('any')
})

it.each([
  ['image: app, ports: ["127.0.0.1:80:80"]'],
  ['image: app, expose: [80]'],
  ['image: app, network_mode: host'],
  ['image: app, healthcheck: {test: check}'],
  ['image: app, labels: [traefik.enable=true]'],
  ['image: app, deploy: {mode: global}'],
  ['image: app, deploy: {replicas: 2}'],
  ['image: app, volumes: ["/var/run/docker.sock:/var/run/docker.sock"]'],
  ['image: rabbitmq'],
  ['image: redis, command: redis-server --save 60 1'],
  ['image: postgres, command: postgres -c fsync=on, volumes: ["data:/var/lib/postgresql/data"]'],
  ['image: app', 'environment: {CACHE_HOST: job}'],
  ['image: app', 'environment: ["URL=amqp://a:b@${HOST:-job}/"]'],
  ['image: app', 'command: --upstream job:8000'],
  ['image: app, container_name: php', 'volumes: ["./site.conf:/site.conf:ro"]'],
  ['image: app, networks: {default: {aliases: [a, php]}}', 'volumes: ["./site.conf:/site.conf:ro"]'],
])('keeps a server running without a question: %s %s', (keys, other = 'user: app') => {
  const files = project(keys, other)
  expect(policyOf(files)).toBe('any')
  expect(translateFiles(files).adaptations.find(({ id }) => id === ID)).toMatchObject({ effect: 'changed' })
})

it('keeps the policy that a service was deployed with', () => {
  const files = project()
  expect(policyOf(files, { deployed: releasedRevision(files) })).toBe('any')
  expect(policyOf(files, { deployed: translateFiles(files).source })).toBe('on-failure')
  const withoutJob = releasedRevision({ 'compose.yml': 'services: {web: {image: web}}' })
  expect(policyOf(files, { deployed: withoutJob })).toBe('on-failure')
})
