// Files that the Docker CLI accepts but the daemon rejects, as observed on Engine 20.10 and 28.5.
import { describe, expect, it } from 'vitest'
import { outcomeOf, textSource } from '#testing/compose/corpus/corpusSource.ts'
import { loadStack } from '../loadStack.ts'

/**
 * Loads a stack with one service and returns its problems. `keys` is YAML that is added to the service,
 * starting on line 5 of the file.
 */
function warningsFor(keys: string, extra = '', name = 'web'): readonly string[] {
  const text = `version: "3.13"\nservices:\n  ${name}:\n    image: app:1\n    ${keys}\n${extra}`
  const { file, problems } = loadStack({
    files: [{ path: 'stack.yml', text, encoding: 'utf8' }],
    compose: ['stack.yml'],
    env: {},
    profiles: [],
  })
  expect(file).not.toBeNull()
  return problems
    .filter(({ severity, code }) => severity === 'error' || code === 'compose.engineRefuses')
    .map(({ severity, place, message }) => `${severity} ${place?.line}: ${message}`)
}

describe('a service that the daemon rejects', () => {
  it.each([
    ['deploy: {restart_policy: {condition: unless-stopped}}', 'condition cannot be unless-stopped.'],
    ['deploy: {update_config: {failure_action: stop}}', 'failure_action cannot be stop.'],
    ['deploy: {endpoint_mode: dns}', 'endpoint_mode cannot be dns.'],
    ['deploy: {mode: replicated-job, update_config: {delay: 1s}}', 'a job cannot have update_config.'],
    ['deploy: {update_config: {max_failure_ratio: 25}}', 'max_failure_ratio must be between 0 and 1.'],
    ['deploy: {resources: {limits: {cpus: "0.0005"}}}', '0.0005 CPUs is below the minimum.'],
    ['deploy: {resources: {limits: {memory: "512"}}}', '512 bytes of memory is below the minimum.'],
    ['volumes: ["/a:/data", "/b:/data"]', 'it mounts /data twice.'],
    ['environment: ["NODE={{.Node.HOSTNAME}}"]', '{{.Node.HOSTNAME}} is not a valid placeholder.'],
    ['environment: {PASSWORD: "a{{hunter2"}', 'the {{ in PASSWORD is not a valid placeholder.'],
    ['volumes: ["/srv/{{ name }}:/data"]', 'the {{ in source is not a valid placeholder.'],
    ['hostname: "{{.Name}}"', '{{.Name}} is not a valid placeholder.'],
    [
      'deploy: {endpoint_mode: dnsrr}\n    ports: ["80:80"]',
      'with “endpoint_mode: dnsrr”, ports can be published only in host mode.',
    ],
  ])('gets a warning at the right position: %s', (keys, clause) => {
    expect(warningsFor(keys)).toEqual([`warning 5: Swarm will reject web: ${clause}`])
  })

  it('gets a warning if its image is an ID, which is sent unchanged', () => {
    const id = '0a'.repeat(32)
    const source = textSource({ 's.yml': `services:\n  web:\n    image: "${id}"\n` }, 's.yml')
    expect(loadStack(source).problems.map(({ message }) => message)).toEqual([
      'Swarm will reject web: the image is an ID (64 hexadecimal digits) instead of a name.',
    ])
    expect(outcomeOf(source, '1.51').requests.at(-1)?.body).toMatchObject({
      TaskTemplate: { ContainerSpec: { Image: id } },
    })
  })

  it.each(['front.web', 'web-'])('gets a warning for an invalid name: %s', (name) => {
    expect(warningsFor('tty: true', '', name)).toEqual([
      `warning 4: Swarm will reject the name ${name} because it is not a valid DNS name.`,
    ])
  })
})

describe('a constraint', () => {
  const constraintWarnings = (text: string): readonly string[] =>
    warningsFor(`deploy: {placement: {constraints: ["${text}"]}}`.replaceAll('\n', ' '))

  it.each(['node=foo', 'node.hostname ==', "node.labels.disk == 'ssd'", 'node.role == manager, worker'])(
    'gets a warning if it is invalid: %s',
    (text) => {
      expect(constraintWarnings(text)).toEqual([`warning 5: “${text}” is not a valid placement constraint.`])
    },
  )

  it.each(['node.role!=manager', 'NODE.ROLE == Manager', 'node.ip == 10.0.0.0/8', 'engine.labels.a.b==c d'])(
    'gets no warning if it is valid: %s',
    (text) => {
      expect(constraintWarnings(text)).toEqual([])
    },
  )
})

describe('a single-host network', () => {
  it('gets a warning if a service uses it, including as the default network', () => {
    expect(warningsFor('networks: [front]', 'networks:\n  front: {driver: bridge}\n')).toEqual([
      'warning 7: The network front uses the single-host bridge driver, so Swarm will reject services that use it.',
    ])
    expect(warningsFor('tty: true', 'networks:\n  default: {driver: bridge}\n')).toHaveLength(1)
  })

  it('gets no warning if it is unused', () => {
    expect(warningsFor('networks: [back]', 'networks:\n  front: {driver: bridge}\n  back:\n')).toEqual([])
  })
})

it('warns about a relative mount target, which prevents tasks from starting', () => {
  expect(warningsFor('volumes: ["/run/docker.sock:run/docker.sock"]')).toEqual([
    'warning 5: No task of web can start: the mount target “run/docker.sock” is not an absolute path.',
  ])
})

it('does not warn about valid settings', () => {
  expect(
    warningsFor(
      'hostname: "{{.Node.Hostname}}-{{.Task.Slot}}"\n    environment: {A: "{{ .Service.Labels.x }}"}\n    ports: [{target: 80, published: 80, mode: host}]\n    deploy: {endpoint_mode: dnsrr, rollback_config: {failure_action: rollback}, restart_policy: {condition: any}}',
    ),
  ).toEqual([])
})

it.each([
  ['host', '"81:80"', 1],
  ['host', '{target: 80, mode: host}', 0],
  ['proxy', '"81:80"', 0],
])('checks the network %s with the port %s', (name, port, count) => {
  const networks = `networks: {outer: {external: true, name: ${name}}}`
  expect(warningsFor(`networks: [outer]\n    ports: [${port}]`, networks)).toHaveLength(count)
})
