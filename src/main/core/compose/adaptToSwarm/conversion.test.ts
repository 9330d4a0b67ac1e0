// Tests the settings that a conversion takes from the running containers.
import { describe, expect, it } from 'vitest'
import { readProjectRecord } from '#shared/compose/projectRecord.ts'
import type { RunningProject } from '#shared/model/swarm/runningProject.ts'
import { dataOf, sourceOf } from '#testing/compose/swarmAdaptationFixture.ts'
import { loadStack } from '../loadStack.ts'
import { adaptStack } from './adaptStack.ts'

type Container = Partial<RunningProject['services'][number]>

function convert(
  settings: object,
  containers: Container[] = [{}],
  { others = {}, files = {}, choices = {} } = {},
) {
  const text = JSON.stringify({ services: { web: { image: 'web', ...settings }, ...others } })
  const defaults = { name: 'web', image: 'web', exactImage: 'web', mounts: [], hasFinished: false }
  const services = containers.map((each, index) => ({
    ...defaults,
    container: `blog-web-${index + 1}`,
    ...each,
  }))
  const project = {
    nodeId: 'a',
    name: 'blog',
    hostname: 'one',
    constraint: 'node.id==a',
    folder: '/opt/blog',
    services,
  }
  const result = adaptStack(sourceOf({ 'compose.yml': text, ...files }), {
    stack: 'blog',
    choices,
    conversion: project,
  })
  const { file, problems } = loadStack(result.source)
  return {
    web: dataOf(result).services.web,
    volumes: file?.volumes,
    loaded: file?.services.find(({ name }) => name === 'web'),
    problems,
    notes: readProjectRecord(result.source)?.notes.map(({ severity, code }) => `${severity} ${code}`),
  }
}

describe('names', () => {
  it('makes each container’s name an alias on each network', () => {
    const aliases = ['blog-web-1', 'blog-web-2']
    expect(convert({ networks: ['a', 'b'] }, [{}, {}]).web.networks).toEqual({
      a: { aliases },
      b: { aliases },
    })
  })

  it('adds no second alias for container_name, and none on the host network', () => {
    expect(
      convert({ container_name: '${COMPOSE_PROJECT_NAME}' }, [{ container: 'blog' }]).web.networks.default
        .aliases,
    ).toHaveLength(1)
    expect(convert({ network_mode: 'host' }).web.networks).toEqual(['node_host'])
  })

  it('tells Traefik the exposed port', () => {
    expect(convert({ labels: ['a=b'] }, [{ portLabels: { port: '3000' } }]).web.labels).toEqual([
      'a=b',
      'port=3000',
    ])
  })
})

describe('health checks', () => {
  const checked = (rest = {}): Container => ({
    healthCheck: { test: ['CMD', '/check'], startPeriodNs: 5e9, isFailing: false, ...rest },
  })

  it('disables a check that fails now, and says so', () => {
    const { web, notes } = convert({ healthcheck: { test: 'curl' } }, [checked({ isFailing: true })])
    expect(web.healthcheck).toEqual({ disable: true })
    expect(notes).toEqual(['warning healthCheckDisabled'])
  })

  it('gives the image’s check time to start and the service’s name', () => {
    const others = { next: { image: 'web', depends_on: { web: { condition: 'service_healthy' } } } }
    expect(convert({}, [checked()], { others }).web).toMatchObject({
      healthcheck: { start_period: '10m' },
      hostname: 'web',
    })
  })

  it.each([
    ['no check', {}, [{}]],
    ['a long start period and replicas', {}, [checked({ startPeriodNs: 1800e9 }), {}]],
    [
      'a long start period on the host network',
      { network_mode: 'host' },
      [checked({ startPeriodNs: 600e9 })],
    ],
  ])('changes nothing with %s', (_, settings, containers) => {
    const { web } = convert(settings, containers)
    expect([web.healthcheck, web.hostname]).toEqual([undefined, undefined])
  })

  it('resolves the name in the check, also if the service has another hostname', () => {
    const healthcheck = { test: 'wget http://blog-web-1:3000' }
    expect(convert({ healthcheck }, [checked()]).web.hostname).toBe('blog-web-1')
    expect(
      convert({ healthcheck, hostname: 'mail', extra_hosts: ['a:10.0.0.1'] }, [checked()]).web,
    ).toMatchObject({ hostname: 'mail', extra_hosts: ['a:10.0.0.1', 'blog-web-1:127.0.0.1'] })
  })
})

describe('variables', () => {
  const settings = { env_file: 'web.env', environment: ['A=$X', 'X', 'DIR=$PWD/$COMPOSE_PROJECT_NAME'] }
  const files = { '.env': 'X=1', 'web.env': 'A=unused\r\nB="2"\r\n' }
  const run = (ownEnv: string[]) => convert(settings, [{ ownEnv, env: [...ownEnv, 'PATH=/bin'] }], { files })

  it('keeps the files as written if they give the running values', () => {
    const { web, notes } = run(['A=1', 'X=1', 'DIR=/opt/blog/blog', 'B=2'])
    expect(web.environment).toEqual(settings.environment)
    expect(notes).toEqual([])
  })

  it('uses the running values if the files have changed', () => {
    const { web, notes } = run(['A=a$b', 'X=1', 'DIR=/opt/blog/blog', 'B=old', 'REMOVED=a\nb'])
    expect(web.environment).toEqual([...settings.environment.slice(1), 'A=a$$b', 'B=old', 'REMOVED=a\nb'])
    expect(notes).toEqual(['note runningValues'])
  })
})

describe('replicas', () => {
  const finished = { isStopped: true, hasFinished: true }
  const others = {
    next: { image: 'web', depends_on: { web: { condition: 'service_completed_successfully' } } },
  }

  it.each([
    ['a running service', [{}], {}, undefined],
    ['a stopped service', [finished], {}, 0],
    ['a service that was never started', [], {}, 0],
    ['a service that was scaled with a flag', [{}, {}, finished], {}, 2],
    [
      'a stopped service that the user starts',
      [finished],
      { choices: { 'services.web.deploy.replicas': { on: false } } },
      undefined,
    ],
    ['a migration that succeeded', [finished], { others }, undefined],
    ['a migration that failed', [{ isStopped: true }], { others }, 0],
  ])('of %s', (_, containers, options, replicas) => {
    expect(convert({}, containers, options).web.deploy.replicas).toBe(replicas)
  })
})

it('keeps the options of a tmpfs', () => {
  const { loaded, volumes } = convert({ tmpfs: ['/run:size=1k,exec', '/tmp:size=1k'] })
  expect(loaded?.volumes).toMatchObject([
    { type: 'volume', target: '/run' },
    { type: 'tmpfs', target: '/tmp' },
  ])
  expect(JSON.stringify(volumes)).toContain('noexec,nosuid,nodev,size=1024,exec')
})

it.each(['refuse', 'omit', 'accept'])('refuses a device, also with the choice %s', (way) => {
  const { problems } = convert({ devices: ['/dev/dri'] }, [{}], { choices: { 'services.web': { way } } })
  expect(problems).toMatchObject([
    { severity: 'error', hint: expect.stringContaining('can stay on Compose') },
  ])
})
